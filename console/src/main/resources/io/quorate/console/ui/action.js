// Everything that changes the cluster is an action: a button, and a dialog that shows the same change as a command.
import {call, newRequestId, Refusal} from '../core/api.js';
import {curl} from '../core/commands.js';
import {draw, redraw} from '../core/draw.js';
import {sentence} from '../core/format.js';
import {html, nothing, verbatim} from '../core/html.js';
import {refresh} from '../core/query.js';
import {may, nameOfRight} from '../core/session.js';
import {withCode} from './health.js';
import {icon} from './icons.js';
import {command, notice, toast} from './parts.js';

const WAIT_MS = 15_000;
const RETRY_MS = 500;

/** The texts of the fields, by name. A checkbox has 'on' or ''. @typedef {(name: string) => string} Values */

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {'text' | 'password' | 'lines' | 'checkbox'} [type]
 * @property {[string, string][]} [options] values and words of a menu
 * @property {string} [value] at the start
 * @property {string} [placeholder]
 * @property {string} [hint]
 * @property {string} [pattern]
 * @property {(text: string) => string} [check] says what is wrong with the text; empty if nothing is
 * @property {(text: string) => string} [warn] says what follows from a valid text, if the user might not expect it
 * @property {boolean} [required]
 * @property {boolean} [half] shares its row with the next field
 */

/**
 * @template {Route} R
 * @typedef {object} Action
 * @property {string} label on the button, and on the dialog's button that carries it out
 * @property {string} title
 * @property {View} [about] what will happen
 * @property {import('./icons.js').Icon} [icon]
 * @property {import('../core/session.js').Right} [right] without it, the button is disabled
 * @property {(value: Values) => import('../core/session.js').Right | undefined} [rightFor] a right that depends on the fields
 * @property {Field[]} [fields]
 * @property {{view: (changed: () => void) => View, isValid: () => boolean}} [editor] fields with a state of their own, above the others
 * @property {(value: Values) => View} [effect] what the present values will do, beside the buttons
 * @property {boolean} [danger] it always destroys something
 * @property {(value: Values) => boolean} [destroys] for an action that only some values make dangerous. Others need no preview and no name
 * @property {(value: Values) => boolean} [secret] whether a password or token travels
 * @property {string} [confirm] a name that the user must type
 * @property {R | ((value: Values) => R)} route
 * @property {(value: Values, requestId: string) => RequestOf<R>} request the id stays the same until a field changes
 * @property {(requestId: string) => Record<string, string>} [headers]
 * @property {(value: Values) => string} [command] absent if the command line cannot do this
 * @property {(value: Values) => string | undefined} [curl] stands in for the request's own curl, if that would be too long to show
 * @property {(value: Values) => string} [authorization] a login for this call alone, unless it is empty
 * @property {(value: Values) => Promise<View>} [preview] a dry run or the price, which the user sees before the change
 * @property {(answer: AnswerOf<R>, value: Values) => string} [done] returns the sentence that reports the success
 * @property {(answer: AnswerOf<R>, value: Values) => string[]} [warnings] sentences that follow it
 * @property {(answer: AnswerOf<R>) => View} [result] stays in the dialog, such as a token that is shown once
 */

/**
 * @typedef {object} Open
 * @property {Action<any>} action
 * @property {Map<string, string>} values
 * @property {string} requestId
 * @property {boolean} [asCurl]
 * @property {boolean} [sending]
 * @property {boolean} [sent] whether the change itself was ever sent, and not only its dry run
 * @property {Refusal} [waiting] why the request is sent again
 * @property {Refusal} [error]
 * @property {View} [preview]
 * @property {View} [result]
 */

/** @type {Open | undefined} */
let open;

const element = () => /** @type {HTMLDialogElement | null} */ (document.getElementById('action'));

/** @param {import('../core/session.js').Right | undefined} right */
const lacks = right => (right && may(right) === false ? `This needs the right ${nameOfRight(right)}.` : '');

/**
 * A button that needs a right. Without the right it stays in reach of the keyboard, and says what it needs.
 *
 * @param {View} label
 * @param {() => void} press
 * @param {{right?: import('../core/session.js').Right, look?: string, name?: string}} more
 */
export function guardedButton(label, press, {right, look = '', name} = {}) {
  const lack = lacks(right);
  return html`<button type="button" class=${look} aria-label=${name ?? nothing} aria-disabled=${lack ? 'true' : nothing} title=${lack || nothing}
    @click=${() => (lack ? toast('info', lack) : press())}>${label}</button>`;
}

/** @template {Route} R @param {Action<R>} action @param {string} look classes of the button: 'primary', 'small' */
export const actionButton = (action, look = '') =>
  guardedButton(html`${action.icon ? icon(action.icon) : nothing}${action.label}`, () => ask(action), {
    right: action.right,
    look: `${look} ${action.danger ? 'danger' : ''}`,
  });

/** Opens the dialog of an action. @template {Route} R @param {Action<R>} action */
export function ask(action) {
  const values = new Map(action.fields?.map(({name, value, options}) => [name, value ?? options?.[0]?.[0] ?? '']));
  open = {action, values, requestId: newRequestId()};
  draw();
  element()?.showModal();
  const first = /** @type {HTMLElement | null | undefined} */ (element()?.querySelector(action.editor ? 'textarea, input' : 'input, select, textarea'));
  first?.focus();
  // The user goes on typing behind a given beginning, such as a namespace's prefix.
  if (first instanceof HTMLInputElement && first.type === 'text') {
    first.selectionStart = first.value.length;
  }
  if (action.danger && action.preview && !action.fields?.some(each => each.required)) {
    void submit(open);
  }
}

/** @param {Open} own @returns {Values} */
const valuesOf = own => name => own.values.get(name) ?? '';

/** @param {Action<any>} action @param {Values} value */
const routeOf = ({route}, value) => (typeof route === 'function' ? route(value) : route);

/** What was previewed or sent no longer holds. @param {Open} own */
function onEdit(own) {
  Object.assign(own, {error: undefined, preview: undefined, requestId: newRequestId()});
  redraw();
}

/** @param {Open} own */
const isHarmless = own => own.action.destroys?.(valuesOf(own)) === false;

/** @param {Open} own */
const lacksPreview = own => own.action.preview !== undefined && own.preview === undefined && !isHarmless(own);

/** @param {Refusal} error */
const mayBeApplied = error => error.status === 0 || ['DEADLINE_EXCEEDED', 'LEADERSHIP_LOST', 'UNAVAILABLE', 'INTERNAL'].includes(error.reason);

/**
 * Outlasts an election: repeats a request that has done nothing and may succeed later, until the user closes or edits the dialog.
 *
 * @template T
 * @param {Open} own
 * @param {() => Promise<T>} attempt
 */
async function patiently(own, attempt) {
  const {requestId} = own;
  const deadline = Date.now() + WAIT_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (failure) {
      const error = Refusal.of(failure);
      if (error.status !== 503 || !error.retryable || mayBeApplied(error) || Date.now() >= deadline) {
        throw error;
      }
      own.waiting = error;
      redraw();
      await new Promise(resolve => setTimeout(resolve, RETRY_MS));
      if (open !== own || own.requestId !== requestId) {
        throw error;
      }
    }
  }
}

/** @param {Open} own */
async function submit(own) {
  const {action, requestId} = own;
  const value = valuesOf({...own, values: new Map(own.values)});
  Object.assign(own, {sending: true, error: undefined});
  redraw();
  try {
    const dryRun = action.preview;
    if (dryRun && lacksPreview(own)) {
      const preview = await patiently(own, () => dryRun(value));
      // A field may have changed meanwhile.
      own.preview = own.requestId === requestId ? preview : undefined;
      draw();
      /** @type {HTMLElement | null | undefined} */ (element()?.querySelector('[name=confirm]'))?.focus();
      return;
    }
    own.sent = true;
    const login = action.authorization?.(value);
    const headers = {...action.headers?.(requestId), ...(login && {Authorization: login})};
    const answer = await patiently(own, () => call(routeOf(action, value), action.request(value, requestId), {headers}));
    refresh();
    own.result = action.result?.(answer);
    if (own.result === undefined) {
      if (open === own) {
        element()?.close();
      }
      const warnings = action.warnings?.(answer, value) ?? [];
      toast(warnings.length > 0 ? 'warn' : 'ok', [action.done?.(answer, value) ?? 'Done.', ...warnings].join(' '));
    } else if (open !== own) {
      toast('warn', `${action.title}: done, but the dialog was closed before it could show the result.`);
    }
  } catch (failure) {
    own.error = Refusal.of(failure);
    if (open !== own) {
      toast('bad', `${action.title}: ${failed(own, own.error)}`);
    }
  } finally {
    Object.assign(own, {sending: false, waiting: undefined});
    draw();
    // A long dialog may have its refusal out of sight.
    element()?.querySelector('[role=alert] > .notice')?.scrollIntoView({block: 'nearest'});
  }
}

export function actionDialog() {
  const close = () => {
    open = undefined;
    redraw();
  };
  return open ? html`<dialog id="action" aria-labelledby="action-title" @close=${close}>${form(open)}</dialog>` : nothing;
}

/** Closes the dialog, because its screen or its user has gone. */
export function dismissAction() {
  open = undefined;
}

/** What the present values allow. @param {Open} own */
function stateOf(own) {
  const {action} = own;
  const value = valuesOf(own);
  const lack = lacks(action.rightFor?.(value));
  const valid = !action.fields?.some(({name, check}) => check?.(value(name))) && action.editor?.isValid() !== false;
  // The price comes first. Only then is the name asked for, and the command offered.
  const early = lacksPreview(own);
  const confirm = early || isHarmless(own) ? undefined : action.confirm;
  const ready = valid && (confirm === undefined || value('confirm') === confirm) && !lack && !own.sending && own.result === undefined;
  return {lack, valid, early, confirm, ready};
}

/** @param {Open} own */
function form(own) {
  const {action} = own;
  const value = valuesOf(own);
  const {lack, valid, early, confirm, ready} = stateOf(own);
  const danger = action.destroys?.(value) ?? action.danger;
  const onSubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    // A field may have changed since the last frame was drawn.
    if (stateOf(own).ready) {
      void submit(own);
    }
  };
  const fields = action.fields ?? [];
  const label = early ? 'Preview' : action.label;
  return html`
    <form @submit=${onSubmit}>
      <header><h2 id="action-title">${action.title}</h2></header>
      <div class="stack">
        ${own.result ?? html`
          ${action.about ? html`<p class="muted">${action.about}</p>` : nothing}
          ${fields.length > 0 ? html`<fieldset class="fields">${action.editor?.view(() => onEdit(own))}${fields.map(each => field(own, each))}</fieldset>` : nothing}
          ${location.protocol === 'http:' && action.secret?.(value) ? notice('warn', 'This page has no TLS, so the secret travels in plain text. The quorate command does this only with TLS.') : nothing}
          ${own.preview ?? nothing}
          ${confirm === undefined ? nothing : field(own, {name: 'confirm', label: `Type ${confirm} to confirm`})}
          ${!valid || (danger && early) ? nothing : commands(own)}`}
        <div role="alert">${lack ? notice('warn', lack) : trouble(own)}</div>
      </div>
      <footer>
        ${action.effect && valid && own.result === undefined ? html`<span>${action.effect(value)}</span>` : nothing}
        <button type="button" @click=${() => element()?.close()}>${own.result === undefined && !own.sending ? 'Cancel' : 'Close'}</button>
        ${own.result === undefined ? html`<button class="primary ${danger && !early ? 'danger' : ''}" aria-disabled=${!ready}>${own.sending ? 'Working…' : label}</button>` : nothing}
      </footer>
    </form>`;
}

/** @param {Open} own */
function trouble(own) {
  const {error, waiting} = own;
  return error ? notice('bad', withCode(failed(own, error))) : waiting ? notice('info', `${sentence(waiting.message)} The console tries again.`) : nothing;
}

/** @param {Open} own @param {Refusal} error */
function failed(own, error) {
  if (error.reason === 'PERMISSION_DENIED' && own.action.authorization?.(valuesOf(own)) === '') {
    return 'Type your present password. Your login alone may not do this.';
  }
  // The request names what the screen showed when the dialog opened, so it would fail again.
  if (error.reason === 'FENCED' || error.reason === 'TOPIC_RECREATED') {
    return `${sentence(error.message)} Close this dialog, and check what has changed.`;
  }
  const outcome = own.sent && mayBeApplied(error) ? ' The change may have been made all the same.' : error.retryable ? ' Try again later.' : '';
  return sentence(error.message) + outcome;
}

/** @param {Open} own @param {Field} field */
function field(own, {name, label, type = 'text', options, placeholder, hint, pattern, check, warn, required = false, half}) {
  const value = valuesOf(own)(name);
  const problem = check?.(value);
  const warning = warn?.(value);
  const change = (/** @type {FieldEvent} */ {target}) => {
    own.values.set(name, type === 'checkbox' ? (target.checked ? 'on' : '') : target.value);
    if (name !== 'confirm' && own.action.preview) {
      own.values.delete('confirm');
    }
    if (name === 'confirm') {
      own.error = undefined;
      redraw();
    } else {
      onEdit(own);
    }
  };
  const start = verbatim(own.action.fields?.find(each => each.name === name)?.value ?? '');
  const control = options
    ? html`<select name=${name} @change=${change}>${options.map(([each, word]) => html`<option .value=${verbatim(each)} ?selected=${each === value}>${word}</option>`)}</select>`
    : type === 'lines'
      ? html`<textarea name=${name} rows="4" spellcheck="false" placeholder=${placeholder ?? nothing} aria-invalid=${Boolean(problem)} ?required=${required} .defaultValue=${start} @input=${change}></textarea>`
      : html`<input name=${name} type=${type} spellcheck="false" autocapitalize="off" autocomplete=${type === 'password' ? 'new-password' : 'off'}
          placeholder=${placeholder ?? nothing} pattern=${pattern ?? nothing} aria-invalid=${Boolean(problem)} ?required=${required} ?checked=${value === 'on'} .defaultValue=${start} @input=${change} />`;
  const note = problem || warning || hint ? html`<small class=${problem ? 'problem' : warning ? 'warning' : nothing} aria-live="polite">${problem || warning || hint}</small>` : nothing;
  return html`<label class="field ${type} ${half ? 'half' : ''}"><span>${label}</span>${control}${note}</label>`;
}

/** @param {Open} own */
function commands(own) {
  const {action, requestId} = own;
  /** A command never shows a password. @type {Values} */
  const value = name => (valuesOf(own)(name) && action.fields?.some(each => each.name === name && each.type === 'password') ? 'PASSWORD' : valuesOf(own)(name));
  const asCurl = own.asCurl || !action.command;
  const choice = (/** @type {string} */ word, /** @type {boolean} */ isCurl) => {
    const choose = () => {
      own.asCurl = isCurl;
      redraw();
    };
    return html`<button type="button" aria-pressed=${asCurl === isCurl} @click=${choose}>${word}</button>`;
  };
  return html`
    <div class="same">
      <div class="row">
        <span class="note">The same in a terminal</span>
        <div class="choices">${action.command ? choice('quorate', false) : nothing}${choice('curl', true)}</div>
      </div>
      ${command(asCurl ? (action.curl?.(value) ?? curl(routeOf(action, value), action.request(value, requestId), action.headers?.(requestId))) : (action.command?.(value) ?? ''))}
    </div>`;
}
