// Appending records, and saving them as files.
import {Refusal} from '../core/api.js';
import {curl, quorate} from '../core/commands.js';
import {bytesOf} from '../core/content.js';
import {bytes, sentence} from '../core/format.js';
import {html} from '../core/html.js';
import {param} from '../core/router.js';
import {quote} from '../core/text.js';
import {actionButton, ask, guardedButton} from '../ui/action.js';
import {icon} from '../ui/icons.js';
import {toast} from '../ui/parts.js';
import {fetchRecord, SEARCH} from './record.js';

const APPEND = 'POST /v1/topics/{topic}/partitions/{partition}/records';
const MAX_DOWNLOAD_BYTES = 64 << 20;
const MAX_COMMAND_CHARS = 2_000;

/** A second press after a lost answer stores no second record. @param {string} requestId */
const once = requestId => ({'Idempotency-Key': requestId});

/** @param {Api['Topic']} topic @param {number} partition */
const groupIdOf = (topic, partition) => topic.partitions[partition]?.groupId;

/** @param {Api['Topic']} topic */
export function append(topic) {
  const headerLines = (/** @type {string} */ text) => text.split('\n').filter(Boolean).map(line => (line.includes('=') ? line : `${line}=`));
  const recordOf = (/** @type {import('../ui/action.js').Values} */ value) => ({
    key: value('key') || undefined,
    value: value('tombstone') ? null : value('value'),
    headers: headerLines(value('headers')).map(line => ({name: line.slice(0, line.indexOf('=')), value: line.slice(line.indexOf('=') + 1)})),
  });
  const chosen = param('partition');
  const partition = Number(chosen);
  const place = chosen ? `${topic.name}/${chosen}` : topic.name;
  return actionButton({
    label: 'Append',
    title: `Append a record to ${place}`,
    icon: 'plus',
    right: {operation: 'write', topic: topic.name},
    fields: [
      {name: 'value', label: 'Value', type: 'lines'},
      {name: 'key', label: 'Key', placeholder: 'none', hint: chosen || topic.partitions.length === 1 ? undefined : 'The key chooses the partition.'},
      {name: 'tombstone', label: 'Tombstone', type: 'checkbox', hint: 'The record gets no value. In a compacted topic, it deletes its key.'},
      {name: 'headers', label: 'Headers', type: 'lines', hint: 'One NAME=VALUE in each line.'},
    ],
    route: chosen ? APPEND : 'POST /v1/topics/{topic}/records',
    request: value => ({topic: topic.name, ...(chosen && {partition}), groupId: groupIdOf(topic, partition), records: [recordOf(value)]}),
    headers: once,
    command: value => {
      // The command would make a record of each line, and might take a key or header for an option.
      const [input, options] = value('tombstone') || value('value').includes('\n') || /^-/m.test(`${value('key')}\n${value('headers')}`)
        ? [JSON.stringify(recordOf(value)), {input: 'json', repartition: !chosen}]
        : [value('value'), {key: value('key'), header: headerLines(value('headers'))}];
      return `printf '%s\\n' ${quote(input)} | ${quorate('append', [place], options)}`;
    },
    done: answer => `Appended ${'baseOffset' in answer ? `${place}@${answer.baseOffset}` : `${place}/${answer.records[0]?.partition}@${answer.records[0]?.offset}`}.`,
  }, 'primary');
}

/** @param {string} topic @param {Api['TopicRecord']} record */
const whole = (topic, record) => (record.valueSizeBytes ? fetchRecord(topic, record) : Promise.resolve(record));

/** @param {unknown} failure */
const report = failure => toast('bad', sentence(Refusal.of(failure).message));

/** @param {Api['Topic']} topic @param {Api['TopicRecord']} record */
export function appendAgain(topic, record) {
  const {partition, offset} = record;
  const place = `${topic.name}/${partition}`;
  const open = (/** @type {Api['TopicRecord']} */ {key, keyBase64, value, valueBase64, headers, timestampMs}) => {
    const target = {topic: topic.name, partition};
    const copy = {key, keyBase64, value, valueBase64, headers, timestampMs};
    const read = curl(SEARCH, {topic: topic.name, partitions: [partition], offset, limit: 1});
    const piped = `${read} | jq '{records: [.records[] | del(.partition, .offset, .appendTimeMs, .generation)]}' | ${curl(APPEND, target).replace(/\S+$/, '@-')}`;
    ask({
      label: 'Append again',
      title: `Append ${place}@${offset} again`,
      about: 'This adds a copy with the same key, value, headers and timestamp to the end of the partition. Consumers will process it again.',
      route: APPEND,
      request: () => ({...target, groupId: groupIdOf(topic, partition), records: [copy]}),
      headers: once,
      command: () => `${quorate('read', [`${place}@${offset}`], {limit: 1, output: 'json'})} | ${quorate('append', [place], {input: 'json'})}`,
      curl: JSON.stringify(copy).length > MAX_COMMAND_CHARS ? piped : undefined,
      done: answer => `Appended ${place}@${answer.baseOffset}.`,
    });
  };
  return guardedButton(html`${icon('restart')}Append again`, () => void whole(topic.name, record).then(open, report), {right: {operation: 'write', topic: topic.name}});
}

/** The type makes no browser show the file as a page. @param {string} name @param {BlobPart[]} parts */
function save(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, {type: 'application/octet-stream'}));
  Object.assign(document.createElement('a'), {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {string} label @param {() => Promise<void>} download */
const downloadButton = (label, download) => html`<button type="button" @click=${() => download().catch(report)}>${icon('download')}${label}</button>`;

/** @param {string} topic @param {Api['TopicRecord']} record */
export const downloadValue = (topic, record) => downloadButton('Save the value', async () => {
  const {value, valueBase64} = await whole(topic, record);
  save(`${topic}-${record.partition}-${record.offset}.${valueBase64 === undefined ? 'txt' : 'bin'}`, [bytesOf(value, valueBase64)]);
});

/** Saves whole records as JSON lines, with those of each partition in order. @param {string} topic @param {Api['TopicRecord'][]} records */
export const downloadRecords = (topic, records) => downloadButton('Download', async () => {
  const size = records.reduce((sum, record) => sum + (record.valueSizeBytes ?? 0), 0);
  if (size > MAX_DOWNLOAD_BYTES) {
    throw new Refusal(413, {message: `these values have ${bytes(size)}, and a download takes ${bytes(MAX_DOWNLOAD_BYTES)}; use quorate read -o json`});
  }
  const lines = [];
  for (const record of records.toSorted((a, b) => a.partition - b.partition || Number(BigInt(a.offset) - BigInt(b.offset)))) {
    lines.push(`${JSON.stringify(await whole(topic, record))}\n`);
  }
  save(`${topic}.jsonl`, lines);
});
