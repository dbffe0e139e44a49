// The fields of a record in a dialog: key, value and headers, each as text or as bytes.
import {bytesOf, flawOfJson} from '../core/content.js';
import {bytesIn, edited, inForm, looksLikeJson, problemOf} from '../core/draft.js';
import {afterDraw} from '../core/draw.js';
import {bytes, count, plural} from '../core/format.js';
import {html, nothing, repeat, verbatim} from '../core/html.js';
import {icon} from './icons.js';

/** @typedef {import('../core/draft.js').Part} Part */
/** @typedef {import('../core/draft.js').Form} Form */

const SHOWN_HEADERS = 100;
const NO_TEXT = 'These bytes are no text that a field can hold. Edit them as hex or base64.';

/** The part whose form the user could not change. @type {Part | undefined} */
let refused;
/** The element that gets the focus once it is drawn. */
let next = '';

afterDraw(() => {
  /** @type {HTMLElement | null} */ (next ? document.querySelector(next) : null)?.focus();
  next = '';
});

/** @param {import('../core/draft.js').Draft} draft @param {() => void} changed */
export function recordEditor(draft, changed) {
  const {key, value, headers} = draft;
  const change = (/** @type {() => unknown} */ how, /** @type {string} */ focus) => () => {
    how();
    next = focus;
    changed();
  };
  const header = (/** @type {typeof headers[0]} */ each, /** @type {number} */ at) => html`
    <div class="header">
      <input aria-label="Name of header ${at + 1}" placeholder="name" ?required=${each.added} spellcheck="false" autocomplete="off" autocapitalize="off" .defaultValue=${verbatim(each.name)}
        @input=${(/** @type {FieldEvent} */ {target}) => change(() => (each.name = target.value), '')()} />
      ${control(each.value, `Value of header ${at + 1}`, changed, 'null')}${formMenu(each.value, `header ${at + 1}`, 'Null', changed)}
      <button type="button" class="plain" aria-label="Remove header ${at + 1}" @click=${change(() => headers.splice(at, 1), '#add-header')}>${icon('close')}</button>
      ${problem(each.value)}
    </div>`;
  return html`
    <div class="field part">
      <span>Value</span>${formMenu(value, 'the value', 'Tombstone', changed, true)}
      ${value.form === 'none' ? html`<p class="stand-in">The record gets no value. In a compacted topic, it deletes its key.</p>` : control(value, 'Value', changed)}
      ${problem(value) ?? remark(value)}
    </div>
    <div class="field part"><span>Key</span>${formMenu(key, 'the key', 'No key', changed)}${control(key, 'Key', changed, 'none')}${problem(key)}</div>
    <div class="field part">
      <span>Headers</span>
      <button id="add-header" type="button" class="small" ?hidden=${headers.length >= SHOWN_HEADERS}
        @click=${change(() => headers.push({name: '', added: true, value: {form: 'text', text: ''}}), '#action .header:last-of-type input')}>${icon('plus')}Add a header</button>
      ${repeat(headers.slice(0, SHOWN_HEADERS), each => each, header)}
      ${headers.length > SHOWN_HEADERS ? html`<small>${count(headers.length - SHOWN_HEADERS)} more stay as they are.</small>` : nothing}
    </div>`;
}

/** @param {Part} part @param {string} label @param {() => void} changed @param {string} [absent] stands in a field of one line that has no value */
function control(part, label, changed, absent) {
  if (part.form === 'kept') {
    return html`<p class="stand-in">About ${bytes(part.kept?.text?.length ?? 0.75 * (part.kept?.base64?.length ?? 0))}, too much to edit here. It stays as it is.</p>`;
  }
  const onInput = (/** @type {FieldEvent} */ {target}) => {
    part.text = edited(part.text, target.value);
    // An emptied key is no key. The menu can make it an empty one.
    part.form = part.form === 'none' ? 'text' : label === 'Key' && part.form === 'text' && part.text === '' ? 'none' : part.form;
    Object.assign(part, {given: part.given && part.text !== '', before: undefined});
    refused = undefined;
    changed();
  };
  const placeholder = {none: absent, hex: '00 ff 1a', base64: 'AP8a', json: '{"id": 1}', text: absent && 'empty'}[part.form] ?? nothing;
  const text = verbatim(part.text.replaceAll('\r\n', '\n'));
  const invalid = Boolean(problemOf(part));
  return absent && !part.lines
    ? html`<input aria-label=${label} placeholder=${placeholder} aria-invalid=${invalid} spellcheck="false" autocomplete="off" autocapitalize="off" .value=${text} @input=${onInput} />`
    : html`<textarea aria-label=${label} placeholder=${placeholder} aria-invalid=${invalid} rows=${absent ? 2 : 6} spellcheck="false" .value=${text} @input=${onInput}></textarea>`;
}

/** @param {Part} part @param {string} name @param {string} none the word for no bytes @param {() => void} changed */
function formMenu(part, name, none, changed, json = false) {
  const forms = {...(part.kept && {kept: 'As it is'}), text: 'Text', ...((json || part.form === 'json') && {json: 'JSON'}), hex: 'Hex', base64: 'Base64', none};
  const onChange = (/** @type {FieldEvent} */ {target}) => {
    const other = inForm(part, /** @type {Form} */ (target.value));
    refused = other ? undefined : part;
    target.value = Object.assign(part, other).form;
    changed();
  };
  return html`<select aria-label="Format of ${name}" @change=${onChange}>
    ${Object.entries(forms).map(([form, word]) => html`<option value=${form} .selected=${form === part.form}>${word}</option>`)}</select>`;
}

/** @param {Part} part */
function problem(part) {
  const text = part === refused ? NO_TEXT : problemOf(part);
  return text ? html`<small class="problem" aria-live="polite">${text}</small>` : undefined;
}

/** @param {Part} value */
function remark(value) {
  const {text, base64} = bytesIn(value) ?? {};
  const json = value.form === 'json' || (value.form === 'text' && looksLikeJson(value.text));
  const flaw = json && flawOfJson(value.text);
  const all = [
    plural(bytesOf(text, base64).length, 'byte'),
    json && (flaw ? `it begins like JSON, but is not: ${flaw}` : 'valid JSON'),
    value.text.includes('\r\n') && 'lines end with CR LF',
  ];
  return value.form === 'none' || value.form === 'kept' ? nothing : html`<small class=${flaw ? 'warning' : ''}>${all.filter(Boolean).join(' · ')}</small>`;
}
