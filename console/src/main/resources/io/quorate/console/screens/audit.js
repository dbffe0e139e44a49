// The audit log, the newest first. It is the topic @audit, so the screen Records can search and follow it too.
import {count, moment, plural} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {load} from '../core/query.js';
import {link, param} from '../core/router.js';
import {choices, filter, none, panel, status} from '../ui/parts.js';
import {empty, loaded, needs} from '../ui/states.js';
import {pager, table} from '../ui/table.js';
import {ruleInWords} from './access-actions.js';
import {searchRecords} from './record.js';

const TOPIC = '@audit';

/** @type {Map<string, [import('../ui/parts.js').Tone, string]>} */
const OUTCOMES = new Map([['done', ['ok', 'Done']], ['refused', ['bad', 'Refused']], ['failed', ['warn', 'Failed']], ['would_refuse', ['warn', 'Would refuse']]]);

export function auditLog() {
  const tools = html`${filter('Contains', 'name')}${choices('Kind of events', 'log', [['0', 'Actions'], ['1', 'Refusals']], {cursor: ''})}`;
  return panel('Audit log', needs({operation: 'read', topic: TOPIC}, events), {tools});
}

function events() {
  const partition = param('log') === '1' ? 1 : 0;
  const contains = param('name') || undefined;
  const cursor = param('cursor') || undefined;
  const request = {topic: TOPIC, partitions: [partition], backwards: true, limit: 50, contains, cursor, maxScanMs: 2_000};
  // A search with a condition may read much of the log, so it is not repeated.
  const source = load(JSON.stringify(request), signal => searchRecords(request, {signal}), {everyMs: (contains ?? cursor) ? Infinity : 5_000, slot: `audit ${partition}`});
  if (source.error?.reason === 'UNKNOWN_TOPIC') {
    return empty('No audit log yet', 'It begins when the cluster has a user.');
  }
  return loaded(source, ({records, complete, cursor: next, coveredRecords}) => html`
    ${records.length > 0 ? eventTable(records) : empty(!complete ? 'Nothing found so far' : contains ? `No event contains “${contains}”` : 'Nothing is recorded')}
    ${pager(`${contains ? `${count(records.length)} found in ` : ''}${plural(coveredRecords, 'event')}, the newest first`, complete ? '' : next)}`);
}

/** A lost record has no fields. @param {Api['TopicRecord']} record @returns {Partial<Record<string, string>>} */
function fieldsOf({value}) {
  try {
    return JSON.parse(value ?? '');
  } catch {
    return {detail: 'This record cannot be read.'};
  }
}

/** The log has the arguments of an action in protobuf's text format: `name: value`, and `name { ... }` around a message. */
const ARGUMENT = / ?(?:(\w+): (?:"((?:[^"\\]|\\.)*)"|([\w.+-]+))|(\w+) \{( \})?|\})/gy;
const CONSTANT = /^(ACL_OPERATION|RESOURCE_KIND|SECURITY_MODE)_/;

/** That format writes each byte beyond ASCII as three octal digits. @param {string} text */
const unescaped = text => new TextDecoder().decode(Uint8Array.from(
  text.replace(/\\([0-7]{3})|\\(["'\\])/g, (_, octal, sign) => sign ?? String.fromCharCode(parseInt(octal, 8))),
  char => char.charCodeAt(0)));

/** Other texts, such as the cause of a refusal, stay as they are. @param {Partial<Record<string, string>>} event */
function detailOf({detail = '', action}) {
  const found = [...detail.matchAll(ARGUMENT)];
  if (detail === '' || found.map(([all]) => all).join('') !== detail) {
    return detail || none;
  }
  const fields = found.map(([, name, text, word, message]) => ({name: name ?? message, value: text === undefined ? word : unescaped(text), isText: text !== undefined}));
  if (action === 'AddAcls' || action === 'RemoveAcls') {
    const {principal = '', name = '', deny, prefix, operation, resource_kind: resourceKind} = Object.fromEntries(fields.map(field => [field.name, field.value]));
    return ruleInWords({principal, name, operation, resourceKind, deny: Boolean(deny), prefix: Boolean(prefix)});
  }
  return fields.filter(({name}) => name).map(({name = '', value, isText}, at, all) => {
    const shown = value === undefined ? ':' : isText ? html` <code>${value}</code>` : ` ${value.replace(CONSTANT, '').replaceAll('_', ' ').toLowerCase()}`;
    return html`${at === 0 ? '' : all[at - 1]?.value === undefined ? ' ' : ', '}<span class="muted">${name.replaceAll('_', ' ')}</span>${shown}`;
  });
}

/** @param {Api['TopicRecord'][]} records */
const eventTable = records => table({
  label: 'Audit log',
  rows: records.map(record => ({record, event: fieldsOf(record)})),
  key: ({record}) => record.offset,
  columns: [
    {title: 'Time', cell: ({record: {partition, offset, appendTimeMs}, event}) => html`
      <a class="nowrap" href=${link(['records'], {topic: TOPIC, partition, from: 'offset', offset, record: `${partition}-${offset}`})}>${moment(event.time ? Date.parse(event.time) : appendTimeMs)}</a>`},
    {title: 'Outcome', cell: ({event}) => html`${status(...(OUTCOMES.get(event.outcome ?? '') ?? ['idle', 'Unknown']))}${Number(event.count) > 1 ? html`<div class="note">${count(Number(event.count))} times</div>` : nothing}`},
    {title: 'User', cell: ({event}) => html`${event.user || none}<div class="note">${event.address}</div>`},
    {title: 'Action', cell: ({event}) => html`${event.action}<div class="note bounded">${event.resource}</div>`},
    {title: 'Detail', kind: 'wide', cell: ({event}) => html`${detailOf(event)}<div class="note">${[event.credential, event.node && `node ${event.node}`].filter(Boolean).join(' · ')}</div>`},
  ],
});
