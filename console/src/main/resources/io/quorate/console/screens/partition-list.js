// A page of partitions, as a grid and as a table.
import {about, capital, count, plural, words} from '../core/format.js';
import {html, nothing, repeat} from '../core/html.js';
import {query} from '../core/query.js';
import {link, param} from '../core/router.js';
import {health, silence, sizeOfLog, toneOf} from '../ui/health.js';
import {icon} from '../ui/icons.js';
import {nodeLink, none, panel, partitionLink} from '../ui/parts.js';
import {empty, loaded} from '../ui/states.js';
import {pager, table} from '../ui/table.js';

/** A few rows are their own overview. */
const GRID_FROM = 9;

const ORDERS = /** @type {const} */ ({name: 'LIST_ORDER_NAME', health: 'LIST_ORDER_HEALTH', bytes: 'LIST_ORDER_BYTES', rate: 'LIST_ORDER_RATE'});

/** The order that the parameter `sort` names. @param {keyof typeof ORDERS} otherwise */
export function order(otherwise) {
  const name = Object.hasOwn(ORDERS, param('sort')) ? /** @type {keyof typeof ORDERS} */ (param('sort')) : otherwise;
  return {name, sort: ORDERS[name]};
}

/** @param {string} title @param {{topic?: string, prefix?: string, contains?: string, nodeId?: number}} which @param {View} [tools] */
export function partitionList(title, which, tools) {
  const {name: sortedBy, sort} = order('health');
  const source = query('GET /v1/summaries/partitions', {...which, sort, cursor: param('cursor'), limit: 100}, {everyMs: 3_000, slot: `partitions ${which.topic} ${which.nodeId}`});
  const body = loaded(source, ({partitions, total, nextCursor}) => (total === 0 ? empty('No partitions') : html`
    ${which.topic && partitions.length >= GRID_FROM ? grid(partitions) : nothing}
    ${rows(partitions, sortedBy)}
    ${pager(`${plural(total, 'partition')}${sortedBy === 'health' ? ', the worst first' : ''}`, nextCursor)}`));
  return panel(title, body, {note: silence(source.data?.coverage), tools});
}

/** The table has the same links, so the keyboard passes the grid by. @param {Api['PartitionSummary'][]} partitions */
const grid = partitions => html`
  <div class="partition-grid" aria-hidden="true">
    ${repeat(partitions, each => each.groupId, ({topic, partition, health: state, remark}) => html`
      <a class=${toneOf(state)} tabindex="-1" href=${link(['topics', topic, partition])} title="${topic}/${partition}: ${remark || words(state, 'HEALTH')}">
        ${state === 'HEALTH_HEALTHY' ? nothing : icon(toneOf(state))}${partition}
      </a>`)}
  </div>`;

/** @param {Api['PartitionSummary'][]} partitions @param {string} sortedBy */
const rows = (partitions, sortedBy) => table({
  label: 'Partitions',
  rows: partitions,
  sortedBy,
  key: each => each.groupId,
  columns: [
    {title: 'Partition', sort: 'name', cell: each => html`<span class="name">${partitionLink(each.topic, each.partition)}</span>`},
    {title: 'Health', sort: 'health', look: 'beside', cell: each => health(each.health, each.remark)},
    {title: 'Leader', cell: each => (each.leaderId ? nodeLink(each.leaderId) : none)},
    {title: 'Replicas', cell: each => html`<span class="replica-ids">${[...new Set([...each.replicas, ...each.leaving])].map(id => replica(each, id))}</span>`},
    {title: 'Next offset', kind: 'number', cell: each => (each.highWatermark ? count(each.highWatermark) : none)},
    {title: 'Size', sort: 'bytes', kind: 'number', cell: sizeOfLog},
    {title: 'Records/s', sort: 'rate', kind: 'number', cell: each => about(each.appendRecordsPerSecond)},
  ],
});

/** @param {Api['PartitionSummary']} partition @param {number} id */
function replica({live, leaving, joining}, id) {
  const state = joining.includes(id) ? 'joining' : leaving.includes(id) ? 'leaving' : live.includes(id) ? '' : 'missing';
  return html`<span class=${state} title=${state ? capital(state) : nothing}>${id}<span class="unseen"> ${state}</span></span>`;
}
