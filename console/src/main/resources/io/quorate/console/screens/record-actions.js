// Appending records, and saving them as files.
import {call, Refusal} from '../core/api.js';
import {curl, quorate} from '../core/commands.js';
import {bytesOf} from '../core/content.js';
import {draftOf, partsOf, problemOf, recordOf} from '../core/draft.js';
import {bytes, moment, sentence} from '../core/format.js';
import {html} from '../core/html.js';
import {param} from '../core/router.js';
import {quote} from '../core/text.js';
import {ask, guardedButton} from '../ui/action.js';
import {icon} from '../ui/icons.js';
import {toast} from '../ui/parts.js';
import {recordEditor} from '../ui/record-editor.js';
import {fetchRecord} from './record.js';

const APPEND = 'POST /v1/topics/{topic}/partitions/{partition}/records';
const APPEND_BY_KEY = 'POST /v1/topics/{topic}/records';
const MAX_DOWNLOAD_BYTES = 64 << 20;
const MAX_COMMAND_CHARS = 2_000;

/**
 * Opens the dialog that appends one record.
 *
 * @param {Api['Topic']} topic
 * @param {object} start
 * @param {string} start.label
 * @param {string} start.subject completes the label to a title
 * @param {View} [start.about]
 * @param {string} start.partition empty: by the key
 * @param {import('../core/draft.js').Content & {timestampMs: string}} [start.record] a whole one, which fills the form
 */
function compose({name: topic, partitions}, {label, subject, about, partition, record}) {
  /** @typedef {import('../ui/action.js').Values} Values */
  const draft = draftOf(record);
  const last = partitions.length - 1;
  const chosen = (/** @type {Values} */ value) => (value('partition') ? Number(value('partition')) : undefined);
  const place = (/** @type {Values} */ value) => [topic, chosen(value)].filter(each => each !== undefined).join('/');
  const route = (/** @type {Values} */ value) => (value('partition') ? APPEND : APPEND_BY_KEY);
  const sent = (/** @type {Values} */ value) => ({...recordOf(draft), timestampMs: value('timestamp') ? record?.timestampMs : undefined});
  const isLong = () => partsOf(draft).reduce((sum, part) => sum + (part.form === 'kept' ? Infinity : part.text.length), 0) > MAX_COMMAND_CHARS;
  ask({
    label,
    title: `${label} ${subject}`,
    about,
    editor: {view: changed => recordEditor(draft, changed), isValid: () => !partsOf(draft).some(problemOf)},
    fields: [
      {
        name: 'partition', label: 'Partition', value: partition, placeholder: last > 0 ? `0 to ${last}, or by the key` : '0', half: record !== undefined,
        check: text => (/^\d*$/.test(text) && Number(text) <= last ? '' : `${topic} has ${last > 0 ? `the partitions 0 to ${last}` : 'only the partition 0'}.`),
        warn: text => (text !== '' || last === 0 || draft.key.form === 'none' ? '' : `Some clients, such as librdkafka, hash keys differently. ${draft.value.form === 'none'
          ? 'This tombstone reaches one partition. The look-up on the page of a compacted topic deletes a key in all.' : 'To keep their order, name the partition that has this key.'}`),
      },
      ...(record ? [{name: 'timestamp', label: 'Timestamp', half: true, options: /** @type {[string, string][]} */ ([
        ['kept', record.timestampMs === '0' ? 'None, as before' : `${moment(record.timestampMs)}, as before`], ['', 'Now'],
      ])}] : []),
    ],
    effect: value => html`Writes to <strong>${place(value)}</strong>`,
    route,
    request: value => ({topic, partition: /** @type {number} */ (chosen(value)), groupId: partitions[chosen(value) ?? 0]?.groupId, records: [sent(value)]}),
    // A second press after a lost answer stores no second record.
    headers: requestId => ({'Idempotency-Key': requestId}),
    command: value => {
      const options = {input: 'json', repartition: !value('partition')};
      if (isLong()) {
        return `${quorate('append', [place(value)], options)} < FILE`;
      }
      const {key, value: text, headers, ...more} = sent(value);
      // The command makes a record of each line, and might take a key or header for an option, or a backslash for an escape.
      const isPlain = typeof text === 'string' && /^[^\r\n]+$/.test(text) && !Object.values(more).some(each => each !== undefined)
        && [key ?? 'none', ...headers.flatMap(header => [header.name, header.value])].every(each => /^\w[\w ./-]*$/.test(each ?? ''));
      const flags = isPlain ? {key, header: headers.map(header => `${header.name}=${header.value}`)} : options;
      return `printf '%s\\n' ${quote(isPlain ? text : JSON.stringify(sent(value)))} | ${quorate('append', [place(value)], flags)}`;
    },
    curl: value => (isLong() ? curl(route(value), {topic, partition: chosen(value)}).replace(/\S+$/, '@FILE') : undefined),
    done: (answer, value) => `Appended ${'baseOffset' in answer ? `${place(value)}@${answer.baseOffset}` : `${topic}/${answer.records[0]?.partition}@${answer.records[0]?.offset}`}.`,
  });
}

/** @param {Api['Topic']} topic */
export const append = topic => guardedButton(html`${icon('plus')}Append`, () => compose(topic, {label: 'Append', subject: `a record to ${topic.name}`, partition: param('partition')}),
  {right: {operation: 'write', topic: topic.name}, look: 'primary'});

/** @param {string} topic @param {Api['TopicRecord']} record */
const whole = (topic, record) => (record.valueSizeBytes || record.decodedValue?.jsonSizeBytes || record.decodedKey?.jsonSizeBytes ? fetchRecord(topic, record) : Promise.resolve(record));

/** @param {unknown} failure */
const report = failure => toast('bad', sentence(Refusal.of(failure).message));

/** A dialog must not open on the screen to which the user has gone meanwhile. @template T @param {Promise<T>} loading @param {(loaded: T) => void} open */
function whenLoaded(loading, open) {
  const here = location.hash;
  loading.then(all => here === location.hash && open(all), report);
}

/** @param {Api['Topic']} topic @param {Api['TopicRecord']} shown */
export const editAndSend = (topic, shown) => guardedButton(html`${icon('edit')}Edit and send`, () => whenLoaded(whole(topic.name, shown), record => compose(topic, {
  label: 'Send',
  subject: `a copy of ${topic.name}/${record.partition}@${record.offset}`,
  about: 'The original stays. What you do not edit is copied byte for byte. Consumers get the copy as a new record.',
  partition: String(record.partition),
  record,
})), {right: {operation: 'write', topic: topic.name}});

/** @param {string} topic @param {Api['TopicRecord']} shown @param {import('../core/dead-letter.js').DeadLetter} letter */
export function resend(topic, shown, letter) {
  const open = (/** @type {[Api['TopicRecord'], Api['DescribeTopicResponse']]} */ [record, {topic: origin}]) => origin && compose(origin, {
    label: 'Resend',
    subject: `${topic}/${record.partition}@${record.offset} to ${letter.topic}`,
    about: `Every group that reads ${letter.topic} gets it as a new record. The letter's headers name that topic, and any writer of ${topic} can set them. `
      + `The letter stays${letter.native ? ', and quorate dead-letters resend does not learn that it was sent' : ''}.`,
    partition: String(letter.partition),
    record: {...record, headers: letter.resent, timestampMs: letter.timestampMs ?? record.timestampMs},
  });
  const press = () => whenLoaded(Promise.all([whole(topic, shown), call('GET /v1/topics/{topic}', {topic: letter.topic})]), open);
  return guardedButton(html`${icon('restart')}Resend`, press, {right: {operation: 'write', topic: letter.topic}, look: 'primary'});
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
  const size = records.reduce((sum, record) => sum + (record.valueSizeBytes ?? 0) + (record.decodedValue?.jsonSizeBytes ?? 0), 0);
  if (size > MAX_DOWNLOAD_BYTES) {
    throw new Refusal(413, {message: `these values have ${bytes(size)}, and a download takes ${bytes(MAX_DOWNLOAD_BYTES)}; use quorate read -o json`});
  }
  const lines = [];
  for (const record of records.toSorted((a, b) => a.partition - b.partition || Number(BigInt(a.offset) - BigInt(b.offset)))) {
    lines.push(`${JSON.stringify(await whole(topic, record))}\n`);
  }
  save(`${topic}.jsonl`, lines);
});
