// The list of consumer groups.
import {quorate} from '../core/commands.js';
import {count, duration, plural} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {query} from '../core/query.js';
import {link, param} from '../core/router.js';
import {nameFilter, noMatch, wantedNames} from '../ui/names.js';
import {heading, none, notice, panel, tag, topicLink, topicLinks} from '../ui/parts.js';
import {loaded, noneYet} from '../ui/states.js';
import {pager, table} from '../ui/table.js';
import {groupHealth, groupScreen, groupState, unknown} from './group.js';

/** @param {string[]} rest */
export function groups([name]) {
  if (name !== undefined) {
    return groupScreen(name);
  }
  const sortedBy = param('sort') === 'name' ? 'name' : 'lag';
  const sort = sortedBy === 'name' ? 'LIST_ORDER_NAME' : 'LIST_ORDER_HEALTH';
  const source = query('GET /v1/summaries/groups', {...wantedNames(), sort, cursor: param('cursor'), limit: 50, diagnose: true}, {everyMs: 3_000, slot: 'groups'});
  const body = loaded(source, ({groups: rows, total, nextCursor, missingCoordinators}) => html`
    ${missingCoordinators > 0 ? html`<div class="padded">${notice('warn', html`Groups may be missing: no answer from ${plural(missingCoordinators, 'partition')} of ${topicLink('@groups')}.`)}</div>` : nothing}
    ${total > 0 ? html`${groupTable(rows, sortedBy)}${pager(plural(total, 'group'), nextCursor)}` : missingCoordinators > 0 ? nothing : noGroups()}`);
  return html`${heading('Groups')}${panel('Consumer groups', body, {tools: nameFilter()})}`;
}

const noGroups = () => (noMatch('group')
  ?? noneYet('group', 'The members of a group share the partitions of a topic, and the group keeps their offsets. The first reader creates it:', quorate('read', ['TOPIC'], {group: 'billing'})));

/** @param {Api['GroupSummary'][]} summaries @param {string} [sortedBy] */
export const groupTable = (summaries, sortedBy) => table({
  label: 'Consumer groups',
  rows: summaries.flatMap(({group, ...more}) => (group ? [{...group, ...more}] : [])),
  sortedBy,
  key: group => group.name,
  columns: [
    {title: 'Group', sort: 'name', kind: 'wide', cell: ({name, kind}) => html`<div class="row"><a href=${link(['groups', name])}>${name}</a>${kind === 'CONSUMER_GROUP_KIND_CLASSIC' ? tag('classic') : nothing}</div>`},
    {title: 'Health', look: 'beside', cell: groupHealth},
    {title: 'State', look: 'minor', cell: groupState},
    {title: 'Members', kind: 'number', cell: group => count(group.members)},
    {title: 'Lag', sort: 'lag', kind: 'number', cell: ({lag}) => (lag === undefined ? unknown : count(lag))},
    {title: 'Behind by', kind: 'number', cell: ({lag, lagMs}) => (lagMs === undefined ? unknown : lag === '0' ? none : duration(lagMs))},
    {title: 'Topics', cell: ({topics}) => topicLinks(topics)},
  ],
});
