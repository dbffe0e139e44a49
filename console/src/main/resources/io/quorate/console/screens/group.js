// One consumer group: how far it is behind, who owns what, and the changes to its offsets.
import {call} from '../core/api.js';
import {quorate} from '../core/commands.js';
import {ago, capital, count, duration, localTime, moment, plural, sentence, words} from '../core/format.js';
import {html, nothing, vars} from '../core/html.js';
import {query} from '../core/query.js';
import {go, link, param} from '../core/router.js';
import {actionButton} from '../ui/action.js';
import {explained, health} from '../ui/health.js';
import {choices, figures, heading, nodeLink, none, notice, panel, partitionLink, status, tag} from '../ui/parts.js';
import {empty, loaded, needs} from '../ui/states.js';
import {paged, table} from '../ui/table.js';
import {clamp, priceOfOffsets} from './prices.js';

const RESET = 'POST /v1/groups/{group}/reset';
const PREVIEW_ROWS = 8;

export const unknown = html`<span class="muted">unknown</span>`;

/** @param {Api['ConsumerGroup']} group */
export const groupState = ({state}) => capital(words(state, 'CONSUMER_GROUP_STATE'));

/** The colour of a group's diagnosis, and its worst finding in a few words. @param {Pick<Api['GroupSummary'], 'health' | 'cause'> & {stuck?: boolean}} group */
export const groupHealth = ({health: state, cause, stuck}) => (stuck ? status('bad', 'Stuck')
  : state === 'HEALTH_UNSPECIFIED' ? unknown : health(state, state === 'HEALTH_HEALTHY' ? '' : cause.replaceAll('-', ' ')));

/** @param {string} name */
export function groupScreen(name) {
  const right = /** @type {const} */ ({operation: 'describe', group: name});
  /** @type {import('../core/query.js').Loaded<Api['DescribeGroupResponse']>} */
  let source = {};
  const lack = needs(right, () => loaded((source = query('GET /v1/groups/{group}', {group: name}, {everyMs: 3_000})), () => ''));
  const described = source.data;
  const group = described?.group;
  if (!described || !group) {
    // The diagnosis knows why a coordinator is silent, and when a group was deleted.
    return html`${heading(name)}<div class="panel">${lack}</div>${source.error && source.error.status !== 403 ? diagnosis(name) : nothing}`;
  }
  const lag = query('GET /v1/groups/{group}/lag', {group: name}, {everyMs: 3_000});
  const topics = [...new Set(described.partitions.map(each => each.topic))];
  const found = query('GET /v1/explain', {group: name}).data?.explanations[0];
  const about = html`${found ? groupHealth({health: found.health, cause: found.findings[0]?.cause ?? ''}) : nothing}<span>${groupState(group).toLowerCase()} in generation ${group.generation}</span><p>coordinated by ${nodeLink(group.coordinatorId)}</p>
    ${group.kind === 'CONSUMER_GROUP_KIND_CLASSIC' ? tag('classic') : nothing}`;
  const tools = choices('List', 'view', [['partitions', 'Partitions'], ['members', 'Members']], {cursor: '', sort: ''});
  return html`
    ${heading(name, {about, actions: html`${reset(name, topics)}${topics.length > 0 ? deleteOffsets(group, topics) : nothing}${remove(group)}`})}
    ${described.trouble ? notice('warn', sentence(described.trouble)) : nothing}
    <div class="panel">${loaded(lag, known => numbers(described, known))}</div>
    ${diagnosis(name)}
    ${param('view') === 'members'
      ? panel('Members', loaded(source, members), {tools})
      : panel('Partitions', loaded(source, () => partitions(described, lag.data?.partitions)), {tools})}`;
}

/** @param {Api['DescribeGroupResponse']} described @param {Api['GetGroupLagResponse']} known */
function numbers({members: all, expireTimeMs, nowMs}, {lag, lagMs, partitions: rows}) {
  const withoutLag = rows.filter(row => row.partition?.lag === undefined).length;
  const withoutTime = rows.filter(row => row.lagMs === undefined).length;
  const partial = (/** @type {number} */ missing, /** @type {string} */ value, /** @type {string} */ note) => (missing === 0
    ? {value, note}
    : {value: missing === rows.length ? '–' : `≥ ${value}`, note: `unknown in ${plural(missing, 'partition')}`});
  const expiresInMs = Number(expireTimeMs) - Number(nowMs);
  return figures([
    {label: 'Lag', ...partial(withoutLag, count(lag), 'records not committed')},
    {label: 'Behind by', ...partial(withoutTime, duration(lagMs), 'age of the oldest of them')},
    {label: 'Members', value: count(all.length), note: expireTimeMs === '0' ? `${count(all.filter(member => member.connected).length)} connected` : `may expire ${expiresInMs > 0 ? `in ${duration(expiresInMs)}` : 'now'}`},
    {label: 'Partitions', value: count(rows.length), note: `${count(rows.filter(row => row.partition?.owner).length)} with an owner`},
  ]);
}

/** @param {string} group */
const diagnosis = group => panel(
  'Diagnosis',
  loaded(query('GET /v1/explain', {group}), ({explanations: [first]}) => first && explained(first)),
  {tools: html`<code class="muted">${quorate('explain', [], {group})}</code>`},
);

/** An id often ends in random digits. Only those are cut, since the user chose the rest. @param {Api['GroupMember'] | undefined} member @param {string} id */
const memberName = (member, id) => html`<code title=${id}>${member?.instanceId || id.replace(/[\da-f]{8}(?:-?[\da-f]{4}){2,6}$/, random => `${random.slice(0, 8)}…`)}</code>`;

/** @param {Api['DescribeGroupResponse']} described @param {Api['PartitionLag'][] | undefined} timed */
function partitions(described, timed) {
  const all = timed?.flatMap(({partition, lagMs}) => (partition ? [{...partition, lagMs}] : [])) ?? described.partitions.map(each => ({...each, lagMs: undefined}));
  if (all.length === 0) {
    return empty('No partitions', 'This group has neither members nor offsets.');
  }
  const sortedBy = param('sort') === 'name' ? 'name' : 'lag';
  const size = (/** @type {{lag?: string}} */ {lag}) => Number(lag ?? Number.MAX_VALUE);
  const most = all.reduce((max, {lag}) => Math.max(max, Number(lag ?? 0)), 1);
  const byId = new Map(described.members.map(member => [member.memberId, member]));
  const member = (/** @type {string} */ id) => memberName(byId.get(id), id);
  return paged(sortedBy === 'lag' ? all.toSorted((a, b) => size(b) - size(a)) : all, 'partition', rows => table({
    label: 'Partitions',
    rows,
    sortedBy,
    key: each => each.groupId,
    columns: [
      {title: 'Partition', sort: 'name', cell: each => html`<span class="name">${partitionLink(each.topic, each.partition)}</span>`},
      {title: 'Lag', sort: 'lag', kind: 'number', cell: ({lag}) => (lag === undefined ? unknown : html`${count(lag)}<i class="share" ${vars({share: Number(lag) / most})}></i>`)},
      {title: 'Behind by', kind: 'number', cell: ({lagMs}) => (lagMs === undefined ? unknown : lagMs === '0' ? none : duration(lagMs))},
      {title: 'Committed', kind: 'number', cell: ({topic, partition, committed}) => (committed === undefined ? none
        : html`<a href=${link(['records'], {topic, partition, from: 'offset', offset: committed})} title="The records that the group reads next">${count(committed)}</a>`)},
      {title: 'End of the log', kind: 'number', cell: ({highWatermark}) => (highWatermark === undefined ? unknown : count(highWatermark))},
      {title: 'Last commit', kind: 'number', cell: ({commitTimeMs}) => (commitTimeMs === '0' ? none : html`<span title=${moment(commitTimeMs)}>${ago(Number(described.nowMs) - Number(commitTimeMs))}</span>`)},
      {title: 'Owner', cell: ({owner, revoking, nextOwner}) => html`${owner ? member(owner) : none} ${revoking ? tag('handing over', 'info') : nothing}
        ${nextOwner ? html`<div class="note">next: ${member(nextOwner)}</div>` : nothing}`},
    ],
  }));
}

/** @param {Api['DescribeGroupResponse']} described */
function members({group, members: all, partitions: owned}) {
  if (all.length === 0) {
    return empty('No members', 'Nobody reads for this group. This command joins it:', quorate('read', [owned[0]?.topic ?? 'TOPIC'], {group: group?.name, follow: true}));
  }
  return paged(all, 'member', rows => table({
    label: 'Members',
    rows,
    key: member => member.memberId,
    columns: [
      {title: 'Member', cell: member => html`${memberName(member, member.memberId)} ${member.instanceId ? tag('static') : nothing}`},
      {title: 'State', cell: ({connected, silentMs, sessionTimeoutMs}) => (!connected ? status('warn', 'Not connected') : 2 * Number(silentMs) > sessionTimeoutMs ? status('warn', 'Silent') : status('ok', 'Connected'))},
      {title: 'Partitions', kind: 'number', cell: member => count(owned.filter(each => each.owner === member.memberId).length)},
      {title: 'Heard', kind: 'number', cell: member => ago(member.silentMs)},
      {title: 'Session', kind: 'number', cell: member => duration(member.sessionTimeoutMs)},
      {title: 'Client', kind: 'wide', cell: member => html`${member.client || none}<div class="note">reads ${member.topics.join(', ')}</div>`},
    ],
  }));
}

/** @param {string} group @param {string[]} topics */
function reset(group, topics) {
  /** @typedef {import('../ui/action.js').Values} Values */
  const timeOf = (/** @type {Values} */ value) => localTime(value('to'));
  const target = (/** @type {Values} */ value) => {
    const to = value('to');
    const where = to === 'start' || to === 'end' ? {[to]: true} : /^\d*$/.test(to) ? {offset: to} : {timeMs: String(timeOf(value)?.getTime())};
    return {topic: value('topic') || undefined, partition: value('partition') ? Number(value('partition')) : undefined, ...where};
  };
  return actionButton({
    label: 'Reset',
    title: `Reset the offsets of ${group}`,
    about: 'The group goes on from the new offsets. No member may be reading these topics.',
    right: {operation: 'delete', group},
    fields: [
      {name: 'topic', label: 'Topic', half: true, required: topics.length === 0, options: topics.length === 0 ? undefined : topics.map(topic => [topic, topic])},
      {name: 'partition', label: 'Partition', placeholder: 'all', pattern: '\\d+', half: true},
      {name: 'to', label: 'To', value: 'start', required: true, pattern: 'start|end|\\d+|\\d{4}-\\d\\d-\\d\\d([ T]\\d\\d:\\d\\d(:\\d\\d)?)?', hint: 'start, end, an offset, or a local time such as 2026-03-01 12:00.',
        check: text => (/^\d{4}-\d\d-\d\d/.test(text) && !localTime(text) ? 'There is no such date or time.' : '')},
    ],
    destroys: () => true,
    route: RESET,
    request: value => ({group, targets: [target(value)]}),
    command: value => quorate('group reset', [group, [value('topic') || 'TOPIC', value('partition')].filter(Boolean).join('/')], {to: value('to').includes('-') ? (timeOf(value)?.toJSON() ?? value('to')) : value('to')}),
    preview: async value => {
      const after = await call(RESET, {group, targets: [target(value)], dryRun: true});
      const before = await call('GET /v1/groups/{group}/offsets', {group, topics: [value('topic')], skipLag: true});
      return dryRun(before.partitions, after.partitions);
    },
    done: answer => `Reset the offsets in ${plural(answer.partitions.length, 'partition')}.`,
  });
}

/** @param {Api['GroupPartition'][]} before @param {Api['GroupPartition'][]} after */
function dryRun(before, after) {
  const present = new Map(before.map(each => [each.groupId, each]));
  // A lag leaves out the large hole of a restore, so two such places differ by records.
  const placeOf = (/** @type {Api['GroupPartition'] | undefined} */ at) => (at?.lag && at.highWatermark ? String(BigInt(at.highWatermark) - BigInt(at.lag)) : at?.committed);
  const rows = after.map(each => {
    const earlier = present.get(each.groupId);
    // Records that are trimmed or not yet written are neither skipped nor repeated.
    const kept = (offset = '0') => clamp(BigInt(offset), BigInt(each.lowWatermark ?? 0), BigInt(each.highWatermark ?? offset));
    return {...each, from: earlier?.committed, by: kept(placeOf(each)) - kept(placeOf(earlier))};
  });
  const skipped = rows.reduce((sum, {by}) => (by > 0n ? sum + by : sum), 0n);
  const repeated = rows.reduce((sum, {by}) => (by < 0n ? sum - by : sum), 0n);
  const effects = [skipped > 0n && `skip ${plural(skipped, 'record')}`, repeated > 0n && `read ${plural(repeated, 'record')} again`].filter(Boolean);
  return html`
    ${notice(skipped > 0n ? 'warn' : 'info', effects.length > 0 ? `The group will ${effects.join(' and ')}.` : 'The group skips no record, and reads none again.')}
    <div class="panel">
      ${table({
        label: 'Dry run',
        rows: rows.slice(0, PREVIEW_ROWS),
        key: each => each.groupId,
        columns: [
          {title: 'Partition', kind: 'wide', cell: each => `${each.topic}/${each.partition}`},
          {title: 'Now', kind: 'number', cell: ({from}) => (from === undefined ? none : count(from))},
          {title: 'After', kind: 'number', cell: each => count(each.committed ?? 0)},
          {title: 'Lag after', kind: 'number', cell: ({lag}) => (lag === undefined ? unknown : count(lag))},
        ],
      })}
      ${rows.length > PREVIEW_ROWS ? html`<div class="pager"><span>and ${count(rows.length - PREVIEW_ROWS)} more</span></div>` : nothing}
    </div>`;
}

/** @param {Api['ConsumerGroup']} group @param {string[]} topics */
const deleteOffsets = ({name: group, generation}, topics) => actionButton({
  label: 'Delete offsets',
  title: `Delete offsets of ${group}`,
  about: 'The group forgets its position in this topic, which then no longer counts for its lag. No member may be reading it.',
  right: {operation: 'delete', group},
  danger: true,
  preview: value => priceOfOffsets(group, value('topic')),
  confirm: group,
  fields: [{name: 'topic', label: 'Topic', options: topics.map(topic => [topic, topic])}],
  route: 'DELETE /v1/groups/{group}/offsets',
  request: value => ({group, topics: [value('topic')], generation}),
  command: value => quorate('group delete-offsets', [group, value('topic')]),
  done: (_, value) => `Deleted the offsets in ${value('topic')}.`,
});

/** @param {Api['ConsumerGroup']} group */
const remove = ({name: group, generation}) => actionButton({
  label: 'Delete',
  title: `Delete ${group}`,
  about: 'The group must have no members.',
  right: {operation: 'delete', group},
  danger: true,
  preview: () => priceOfOffsets(group),
  confirm: group,
  route: 'DELETE /v1/groups/{group}',
  request: () => ({group, generation}),
  command: () => quorate('group delete', [group]),
  done: () => {
    go(link(['groups']));
    return `Deleted the group ${group}.`;
  },
});
