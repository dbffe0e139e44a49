// The list of topics, and the list of all partitions with the worst first.
import {quorate} from '../core/commands.js';
import {about, count, plural} from '../core/format.js';
import {html} from '../core/html.js';
import {query} from '../core/query.js';
import {go, link, param} from '../core/router.js';
import {withoutEffect} from '../core/settings.js';
import {actionButton} from '../ui/action.js';
import {atLeast, health, silence, sizeOf} from '../ui/health.js';
import {nameFilter, noMatch, wantedNames, wantsInternal} from '../ui/names.js';
import {choices, heading, panel, topicLink} from '../ui/parts.js';
import {loaded, noneYet} from '../ui/states.js';
import {pager, table} from '../ui/table.js';
import {partitionScreen} from './partition.js';
import {order, partitionList} from './partition-list.js';
import {givenSettings, retention, RETENTION_FIELDS, topicScreen} from './topic.js';

/** @param {string[]} rest */
export function topics([topic, partition]) {
  if (topic !== undefined) {
    return partition === undefined ? topicScreen(topic) : partitionScreen(topic, Number(partition));
  }
  const tools = html`
    ${nameFilter()}
    ${choices('List', 'view', [['topics', 'Topics'], ['partitions', 'Partitions']], {cursor: '', sort: ''})}`;
  return html`
    ${heading('Topics', {actions: createTopic()})}
    ${param('view') === 'partitions' ? partitionList('All partitions', wantedNames(), tools) : topicList(tools)}`;
}

/** @param {View} tools */
function topicList(tools) {
  const {name: sortedBy, sort} = order('name');
  const source = query('GET /v1/summaries/topics', {...wantedNames(), sort, cursor: param('cursor'), limit: 50, internal: wantsInternal()}, {everyMs: 3_000, slot: 'topics'});
  const body = loaded(source, ({topics: rows, total, nextCursor}) => {
    if (total === 0) {
      return noMatch('topic') ?? noneYet('topic', 'A topic is a named log. Create the first:', quorate('topic create', ['orders'], {partitions: 3}));
    }
    return html`${topicTable(rows, sortedBy)}${pager(plural(total, 'topic'), nextCursor)}`;
  });
  return panel('All topics', body, {note: silence(source.data?.coverage), tools});
}

/** @param {Api['TopicSummary'][]} rows @param {string} [sortedBy] */
export const topicTable = (rows, sortedBy) => table({
  label: 'Topics',
  rows,
  sortedBy,
  key: topic => topic.name,
  columns: [
    {title: 'Topic', sort: 'name', kind: 'wide', cell: topic => topicLink(topic.name)},
    {title: 'Health', sort: 'health', look: 'beside', cell: topic => health(topic.health)},
    {title: 'Partitions', kind: 'number', look: 'minor', cell: topic => count(topic.partitions?.total ?? 0)},
    {title: 'Replicas', kind: 'number', look: 'minor', cell: topic => topic.replicationFactor},
    {title: 'Records', kind: 'number', cell: topic => html`${atLeast(topic)}${count(topic.records)}`},
    {title: 'Size', sort: 'bytes', kind: 'number', cell: sizeOf},
    {title: 'Records/s', sort: 'rate', kind: 'number', cell: topic => about(topic.appendRecordsPerSecond)},
    {title: 'Retention', kind: 'number', look: 'minor', cell: topic => retention(topic)},
  ],
});

/** @param {string} [prefix] of the namespace in which the user is */
export const createTopic = prefix => actionButton({
  label: 'Create topic',
  title: 'Create a topic',
  icon: 'plus',
  rightFor: value => (/^[\w.-]+$/.test(value('topic')) ? {operation: 'create', topic: value('topic')} : undefined),
  fields: [
    {name: 'topic', label: 'Name', value: prefix, required: true, hint: 'Letters, digits, dots, hyphens and underscores.'},
    {name: 'partitions', label: 'Partitions', placeholder: 'the default', pattern: '\\d+', half: true},
    {name: 'replicas', label: 'Replicas', placeholder: 'the default', pattern: '\\d+', half: true},
    ...RETENTION_FIELDS.map(field => ({...field, placeholder: 'the default', hint: `${field.hint} 0: no limit.`})),
    {name: 'compact', label: 'Compacted', type: 'checkbox', hint: 'Keeps only the last record of each key.'},
  ],
  route: 'POST /v1/topics',
  request: value => ({
    topic: value('topic'),
    partitions: Number(value('partitions')) || undefined,
    replicationFactor: Number(value('replicas')) || undefined,
    settings: {
      ...Object.fromEntries(givenSettings(value, {})),
      ...(value('compact') && {'cleanup.policy': givenSettings(value, {}).length > 0 ? 'compact,delete' : 'compact', compaction: 'on'}),
    },
  }),
  command: value => quorate('topic create', [value('topic') || 'NAME'], {
    partitions: value('partitions'),
    replicas: value('replicas'),
    compact: value('compact') !== '',
    set: givenSettings(value, {}).map(setting => setting.join('=')),
  }),
  done: (_, value) => {
    go(link(['topics', value('topic')]));
    return `Created the topic ${value('topic')}.`;
  },
  // The defaults of a namespace may contradict the form.
  warnings: ({topic}, value) => withoutEffect([...givenSettings(value, {}).map(([name]) => name), ...(value('compact') ? ['compaction'] : [])], topic?.settings),
}, 'primary');
