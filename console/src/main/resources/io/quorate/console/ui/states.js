// What stands in the place of data that is not there: busy, empty, denied or broken.
import {quorate} from '../core/commands.js';
import {ago, sentence} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {may, nameOfRight, session} from '../core/session.js';
import {icon} from './icons.js';
import {command} from './parts.js';

/** A short break, as when a stream moves to another node, is not worth a warning. */
export const STALE_MS = 3_000;

/** @param {string} kind @param {import('./icons.js').Icon} shape @param {string} title @param {View} text @param {string} [cure] */
const state = (kind, shape, title, text, cure) => html`
  <div class="state ${kind}">
    ${icon(shape)}
    <strong>${title}</strong>
    ${text ? html`<p>${text}</p>` : nothing}
    ${cure ? command(cure) : nothing}
  </div>`;

export const busy = () => html`<div class="busy" role="img" aria-label="Loading"><i></i><i></i><i></i></div>`;

/** @param {string} title @param {View} [text] @param {string} [fill] the command that fills this place */
export const empty = (title, text, fill) => state('empty', 'idle', title, text, fill);

/** A list leaves out what the user may not describe, so an empty one may hide something. @param {'topic' | 'group' | 'queue'} noun @param {string} text @param {string} fill */
export const noneYet = (noun, text, fill) => (session.me?.mode === 'SECURITY_MODE_ON' && !session.me.user?.administrator
  ? empty(`No ${noun}s that you may see`, `This list has only the ${noun}s on which you have the right describe.`)
  : empty(`No ${noun}s yet`, text, fill));

/** @param {import('../core/session.js').Right} right */
export function denied(right) {
  const {operation: allow, topic, group} = right;
  const grant = quorate('acl add', [session.me?.user?.name ?? 'USER'], {allow, topic, group, cluster: (topic ?? group) === undefined});
  return state('denied', 'access', 'You may not see this', `It needs the right ${nameOfRight(right)}. An administrator can grant it:`, grant);
}

/** @param {import('../core/api.js').Refusal} error */
export function broken(error) {
  if (error.status === 403) {
    return state('denied', 'access', 'You may not see this', sentence(error.message));
  }
  if (error.status === 404) {
    return state('empty', 'search', 'Not found', sentence(error.message));
  }
  const text = `${sentence(error.message)}${error.passing ? ' The console keeps trying.' : ''}`;
  return state('broken', 'bad', error.passing ? 'No answer' : 'Refused', text);
}

/** Draws `view` only if the user has the right, so that its queries are not denied. @param {import('../core/session.js').Right} right @param {() => View} view */
export function needs(right, view) {
  const allowed = may(right);
  return allowed === undefined ? busy() : allowed ? view() : denied(right);
}

/**
 * Draws the data of a query, or the state that stands in its place. Data that an outage has left behind shows its age.
 *
 * @template T
 * @param {import('../core/query.js').Loaded<T>} source
 * @param {(data: T) => View} view
 */
export function loaded({data, error, receivedAt = 0}, view) {
  if (data === undefined) {
    return error ? broken(error) : busy();
  }
  const age = Date.now() - receivedAt;
  const stale = error && age > STALE_MS ? html`<p class="stale">${icon('warn')}As of ${ago(age)}: ${error.message}.</p>` : nothing;
  return html`${stale}${view(data)}`;
}
