// The groups of a topic or of a namespace, on its screen: those in trouble first.
import {plural} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {query} from '../core/query.js';
import {param} from '../core/router.js';
import {notice, panel} from '../ui/parts.js';
import {loaded} from '../ui/states.js';
import {pager} from '../ui/table.js';
import {groupTable} from './groups.js';

const ROWS = 10;

/** The parameter `groups` names the page. @param {string} title @param {{topic?: string, prefix?: string}} which @param {View} without */
export function someGroups(title, which, without) {
  const request = {...which, diagnose: true, sort: /** @type {const} */ ('LIST_ORDER_HEALTH'), limit: ROWS, cursor: param('groups')};
  return panel(title, loaded(query('GET /v1/summaries/groups', request, {slot: `groups ${JSON.stringify(which)}`}), ({groups, total, nextCursor, missingCoordinators}) => html`
    ${missingCoordinators > 0 ? html`<div class="padded">${notice('warn', `Groups may be missing: no answer from ${plural(missingCoordinators, 'coordinator')}.`)}</div>` : nothing}
    ${total > 0 ? groupTable(groups) : missingCoordinators > 0 ? nothing : without}
    ${total > ROWS ? pager(`${plural(total, 'group')}, the worst first`, nextCursor, 'groups') : nothing}`));
}
