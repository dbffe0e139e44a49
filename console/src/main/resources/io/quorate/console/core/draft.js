// A record while it is typed or edited. All that the user leaves alone stays as it was, byte for byte.
import {base64Of, bytesOf, flawOfJson, hex, toBase64} from './content.js';

/** More would make a text area slow. */
const MAX_EDITED_CHARS = 128 << 10;
/** A text area would hide or change these. */
const UNTYPABLE = /(?![\t\n]|\r\n)\p{Cc}/u;

/** Bytes as the node sends and takes them: text, null for none, or base64. @typedef {{text?: string | null, base64?: string}} Bytes */

/** @typedef {'text' | 'json' | 'hex' | 'base64' | 'none' | 'kept'} Form */

/**
 * A key, a value, or the value of a header.
 *
 * @typedef {object} Part
 * @property {Form} form
 * @property {string} text with its own line ends, which a text area does not keep
 * @property {boolean} [given] it comes from a record
 * @property {boolean} [lines] it needs a text area
 * @property {Part} [before] what it was before it became none
 * @property {Bytes} [kept] too large to edit
 */

/** @typedef {{key: Part, value: Part, headers: {name: string, value: Part, added?: boolean}[]}} Draft */

/** @typedef {Pick<Api['TopicRecord'], 'key' | 'keyBase64' | 'value' | 'valueBase64' | 'headers'>} Content */

/** @param {Content} [record] a whole one; absent for an empty form @returns {Draft} */
export const draftOf = record => (record
  ? {
    key: partOf(record.key, record.keyBase64),
    value: partOf(record.value, record.valueBase64),
    headers: record.headers.map(({name, value, valueBase64}) => ({name, value: partOf(value, valueBase64)})),
  }
  : {key: {form: 'none', text: ''}, value: {form: 'text', text: ''}, headers: []});

/** @param {string | null | undefined} text @param {string | undefined} base64 @returns {Part} */
function partOf(text, base64) {
  const either = base64 ?? text;
  if (either === undefined || either === null) {
    return {form: 'none', text: ''};
  }
  if (either.length > MAX_EDITED_CHARS) {
    return {form: 'kept', text: '', kept: {text, base64}};
  }
  if (base64 !== undefined || UNTYPABLE.test(either)) {
    return {form: 'hex', text: hex(bytesOf(text, base64)), given: true};
  }
  return {form: looksLikeJson(either) && !flawOfJson(either) ? 'json' : 'text', text: either, given: true, lines: either.includes('\n')};
}

/** @param {string} text */
export const looksLikeJson = text => /^\s*[{[]/.test(text);

/** Returns undefined if the text does not have its form. @param {Part} part @returns {Bytes | undefined} */
export function bytesIn({form, text, kept}) {
  if (form === 'hex' || form === 'base64') {
    const base64 = text.trim() === '' ? '' : base64Of(text, form);
    return base64 === undefined ? undefined : {base64};
  }
  return form === 'kept' ? kept : {text: form === 'none' ? null : text};
}

/** Says what is wrong with a part; empty if nothing is. @param {Part} part */
export function problemOf(part) {
  if (!bytesIn(part)) {
    return part.form === 'hex' ? 'Write two hex digits for each byte, such as 00 ff 1a.' : 'This is not base64, such as AP8a.';
  }
  const flaw = part.form === 'json' && flawOfJson(part.text);
  return flaw ? `This is not JSON: ${flaw}.` : '';
}

/**
 * The part in another form. That of a record keeps its bytes, and is undefined if they are no text. A typed one keeps its text.
 *
 * @param {Part} part
 * @param {Form} form
 * @returns {Part | undefined}
 */
export function inForm(part, form) {
  if (form === 'none') {
    return {...part, form, text: '', before: {...part}};
  }
  if (part.form === 'none' && part.before) {
    return inForm(part.before, form);
  }
  const bytes = part.given && bytesIn(part);
  if (!bytes) {
    return {...part, form};
  }
  const all = bytesOf(bytes.text, bytes.base64);
  if (form === 'hex' || form === 'base64') {
    return {...part, form, text: form === 'hex' ? hex(all) : toBase64(all)};
  }
  const text = new TextDecoder('utf-8', {ignoreBOM: true}).decode(all);
  const exact = toBase64(bytesOf(text, undefined)) === toBase64(all) && !/\r(?!\n)/.test(text);
  return exact ? {...part, form, text, lines: text.includes('\n')} : undefined;
}

/**
 * Applies one edit of a text area, which has turned each CR LF into LF. The line ends around the edit stay, and new ones follow the first.
 *
 * @param {string} exact the text before the edit
 * @param {string} typed
 */
export function edited(exact, typed) {
  if (!exact.includes('\r')) {
    return typed;
  }
  const before = exact.match(/\r\n|[^]/g) ?? [];
  const same = (/** @type {string | undefined} */ unit, /** @type {string | undefined} */ char) => unit?.at(-1) === char;
  const most = Math.min(before.length, typed.length);
  let [head, tail] = [0, 0];
  while (head < most && same(before[head], typed[head])) {
    head++;
  }
  while (head + tail < most && same(before.at(-1 - tail), typed.at(-1 - tail))) {
    tail++;
  }
  const fresh = typed.slice(head, typed.length - tail).replaceAll('\n', /\r?\n/.exec(exact)?.[0] ?? '\n');
  return before.slice(0, head).join('') + fresh + before.slice(before.length - tail).join('');
}

/** @param {Draft} draft */
export const partsOf = ({key, value, headers}) => [key, value, ...headers.map(header => header.value)];

/** The record to append. @param {Draft} draft without a problem */
export function recordOf({key, value, headers}) {
  const valueOf = (/** @type {Part} */ part) => {
    const {text, base64} = bytesIn(part) ?? {};
    return {value: text, valueBase64: base64};
  };
  const {value: text, valueBase64: keyBase64} = valueOf(key);
  return {key: text ?? undefined, keyBase64, ...valueOf(value), headers: headers.map(header => ({name: header.name, ...valueOf(header.value)}))};
}
