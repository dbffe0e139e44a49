// The one stream of this tab. A browser opens six connections to a node, and all of its tabs share them.
import {lines, Refusal} from './api.js';
import {afterDraw, redraw} from './draw.js';
import {isPaused} from './query.js';

const REOPEN_MS = 250;
const REOPEN_AFTER_FAILURE_MS = 1_000;
const SILENCE_MS = 4_000;

/**
 * @typedef {object} Wish
 * @property {string} key a stream with another key replaces this one
 * @property {(signal: AbortSignal) => Promise<Response>} open called again after each break, so it can resume
 * @property {(name: string, data: any, id: string) => void} onEvent `name` is empty for an event without one
 * @property {(error: Refusal) => void} [onError] the stream is opened again if the error is `passing`
 */

/** @type {Wish | undefined} */
let wished;
/** @type {{wish: Wish, stop: AbortController} | undefined} */
let running;

/**
 * Keeps a stream of server-sent events open for as long as each drawing asks for it, the tab is visible and updates are
 * not paused. The first wish of a drawing wins, and the screen is drawn before the shell.
 *
 * @param {Wish} wish
 */
export function stream(wish) {
  wished ??= wish;
}

/** @param {Wish | undefined} wish */
function keepOnly(wish) {
  if (running && running.wish.key === wish?.key) {
    running.wish = wish;
    return;
  }
  running?.stop.abort();
  running = wish && {wish, stop: new AbortController()};
  if (running) {
    void keepOpen(running);
  }
}

/** @param {{wish: Wish, stop: AbortController}} own */
async function keepOpen(own) {
  while (!own.stop.signal.aborted) {
    const began = Date.now();
    try {
      if (await read(own)) {
        return;
      }
    } catch (failure) {
      const error = Refusal.of(failure);
      if (own.stop.signal.aborted) {
        return;
      }
      own.wish.onError?.(error);
      redraw();
      if (!error.passing) {
        return;
      }
    }
    const lasted = Date.now() - began > REOPEN_AFTER_FAILURE_MS;
    await new Promise(done => setTimeout(done, lasted ? REOPEN_MS : REOPEN_AFTER_FAILURE_MS));
  }
}

/** Reads one response. Returns true if the node has said that nothing more will come. @param {{wish: Wish, stop: AbortController}} own */
async function read(own) {
  const attempt = new AbortController();
  const giveUp = () => attempt.abort(new DOMException('silence', 'TimeoutError'));
  let silence = setTimeout(giveUp, 2 * SILENCE_MS);
  try {
    let event = {event: '', data: '', id: ''};
    for await (const arrived of lines(await own.wish.open(AbortSignal.any([own.stop.signal, attempt.signal])))) {
      clearTimeout(silence);
      silence = setTimeout(giveUp, SILENCE_MS);
      for (const line of arrived) {
        const field = /^(event|data|id): ?/.exec(line);
        if (field) {
          event = {...event, [String(field[1])]: line.slice(field[0].length)};
        } else if (line === '' && event.data) {
          const data = JSON.parse(event.data);
          if (event.event === 'refusal' && data.error.reason === 'UNAUTHENTICATED') {
            // The stream has outlived its token. The next one has the renewed token, or leads to the login.
            return false;
          }
          if (event.event === 'refusal') {
            throw new Refusal(data.error.reason === 'PERMISSION_DENIED' ? 403 : 400, data.error);
          }
          own.wish.onEvent(event.event, data, event.id);
          redraw();
          if (event.event === 'end') {
            return true;
          }
          event = {event: '', data: '', id: ''};
        }
      }
    }
    return false;
  } finally {
    clearTimeout(silence);
    attempt.abort();
  }
}

afterDraw(() => {
  keepOnly(document.hidden || isPaused() ? undefined : wished);
  wished = undefined;
});
document.addEventListener('visibilitychange', () => (document.hidden ? keepOnly(undefined) : redraw()));
