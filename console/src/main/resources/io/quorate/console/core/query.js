// A view asks for its data while it is drawn. A query is kept fresh for as long as each drawing asks for it.
import {call, Refusal} from './api.js';
import {afterDraw, redraw} from './draw.js';
import {param} from './router.js';

const RETRY_MS = 2_000;

/**
 * @template T
 * @typedef {object} Loaded
 * @property {T} [data] the latest answer; it stays during an outage
 * @property {Refusal} [error] why the latest attempt has failed
 * @property {number} [receivedAt] when `data` arrived, by the browser's clock
 */

/**
 * @typedef {object} Running
 * @property {(signal: AbortSignal) => Promise<unknown>} load
 * @property {number} everyMs
 * @property {number} endedAt when the latest attempt has ended
 * @property {boolean} outdated whether it needs an attempt at once, even while updates are paused
 * @property {boolean} used whether the present drawing has asked for it
 * @property {string} [slot]
 * @property {boolean} [borrowed] whether `data` answers another request of the slot
 * @property {AbortController} [attempt]
 */

/** @typedef {{everyMs?: number, slot?: string, rolling?: boolean}} Options */

/** @type {Map<string, Loaded<any> & Running>} */
const queries = new Map();

export const isPaused = () => param('paused') !== '';

/**
 * The answer of a route that only reads.
 *
 * @template {Extract<Route, `GET ${string}`>} R
 * @param {R} route
 * @param {RequestOf<R>} request
 * @param {Options} options `everyMs` is the time between two answers; Infinity asks once. A new request in the same
 *     `slot` shows the answer of the previous one until its own arrives, so that a list does not flicker under a filter.
 *     If the new request fails, that answer goes, unless the requests are `rolling`: they differ only in their time.
 * @returns {Loaded<AnswerOf<R>>}
 */
export const query = (route, request, options = {}) =>
  load(route + JSON.stringify(request), signal => call(route, request, {signal}), options);

/**
 * Like `query`, for data that takes more than one plain call.
 *
 * @template T
 * @param {string} key names everything on which the result depends
 * @param {(signal: AbortSignal) => Promise<T>} loader
 * @param {Options} options
 * @returns {Loaded<T>}
 */
export function load(key, loader, {everyMs = 5_000, slot, rolling} = {}) {
  let entry = queries.get(key);
  if (!entry) {
    const previous = slot ? [...queries.values()].find(other => other.slot === slot) : undefined;
    entry = {load: loader, everyMs, slot, borrowed: !rolling, endedAt: 0, outdated: true, used: false, data: previous?.data, receivedAt: previous?.receivedAt};
    queries.set(key, entry);
  }
  entry.everyMs = entry.used ? Math.min(entry.everyMs, everyMs) : everyMs;
  entry.load = loader;
  entry.used = true;
  return entry;
}

/** The latest answer under a key, for a loader or a view that builds on it. @param {string} key @returns {unknown} */
export const latest = key => queries.get(key)?.data;

/** Asks everything again, because something has changed. */
export function refresh() {
  queries.forEach(entry => (entry.outdated = true));
  startDue();
}

/** Drops all data, because the user has changed. */
export function forget() {
  queries.forEach(entry => entry.attempt?.abort());
  queries.clear();
}

function startDue() {
  for (const entry of document.hidden ? [] : queries.values()) {
    if (!entry.attempt && (entry.outdated || (!isPaused() && Date.now() >= entry.endedAt + waitMs(entry)))) {
      void attempt(entry);
    }
  }
}

/** @param {Loaded<unknown> & Running} entry */
async function attempt(entry) {
  entry.attempt = new AbortController();
  entry.outdated = false;
  try {
    entry.data = await entry.load(entry.attempt.signal);
    entry.receivedAt = Date.now();
    entry.error = undefined;
    entry.borrowed = false;
  } catch (failure) {
    entry.error = Refusal.of(failure);
    entry.data = entry.error.passing && !entry.borrowed ? entry.data : undefined;
  }
  entry.attempt = undefined;
  entry.endedAt = Date.now();
  redraw();
}

/** @param {Loaded<unknown> & Running} entry */
function waitMs({error, everyMs}) {
  if (error?.status === 403) {
    // Each denial is a line in the audit log.
    return Infinity;
  }
  return error?.passing ? Math.min(everyMs, RETRY_MS) : everyMs;
}

afterDraw(() => {
  queries.forEach((entry, key) => {
    if (!entry.used) {
      entry.attempt?.abort();
      queries.delete(key);
    }
    entry.used = false;
  });
  startDue();
});
setInterval(startDue, 100);
