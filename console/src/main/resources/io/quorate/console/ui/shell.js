// What surrounds every screen: the navigation, the health of the cluster, and the age of what is shown.
import {draw, redraw} from '../core/draw.js';
import {ago, ZONE} from '../core/format.js';
import {html, nothing, repeat} from '../core/html.js';
import {clusterStatus, keepWatching, mayInspect} from '../core/live.js';
import {isPaused} from '../core/query.js';
import {address, link, setParams} from '../core/router.js';
import {logOut, session} from '../core/session.js';
import {visible} from '../core/text.js';
import {actionDialog, dismissAction} from './action.js';
import {finder, openFinder} from './find.js';
import {health} from './health.js';
import {icon} from './icons.js';
import {login} from './login.js';
import {heading, notice, status, toast, toasts} from './parts.js';
import {empty, STALE_MS} from './states.js';

/**
 * @typedef {object} Screen
 * @property {string} path the first part of its addresses
 * @property {string} title
 * @property {import('./icons.js').Icon} icon
 * @property {(rest: string[]) => View} view gets the other parts of the address
 * @property {() => boolean} [exists]
 */

/** @param {Screen[]} all */
export function shell(all) {
  if (session.state !== 'open') {
    dismissAction();
    return session.state === 'needs-login' ? login() : nothing;
  }
  const screens = all.filter(({exists}) => exists?.() ?? true);
  const [first = '', ...rest] = address().path;
  const screen = screens.find(({path}) => path === first);
  const content = screen ? guarded(() => screen.view(rest)) : missing();
  const cluster = mayInspect() ? clusterStatus() : {};
  keepWatching();
  document.title = visible([rest.join('/'), screen?.title, 'Quorate'].filter(Boolean).join(' · '));
  return html`
    <div class="shell">
      ${navigation(screens, screen, cluster.data?.clusterId)}
      <header class="top">
        ${trail(cluster.data?.clusterId, screen, rest)}
        <span role="status">${healthOf(cluster)}</span>
        ${updates(cluster)}
        <button class="find" aria-label="Find" aria-keyshortcuts="/" @click=${openFinder}>${icon('search')}<span>Find</span><kbd aria-hidden="true">/</kbd></button>
      </header>
      <main class="stack">
        ${session.notice ? notice('warn', session.notice) : nothing}
        ${repeat([place], path => path, () => content)}
        <p class="zone note">Times in ${ZONE}</p>
      </main>
    </div>
    ${actionDialog()}${finder(screens)}${toasts()}`;
}

/** An address that was typed by hand, or a bug, must not take the navigation with it. @param {() => View} view */
function guarded(view) {
  try {
    return view();
  } catch (failure) {
    console.error(failure);
    return html`${heading('This screen has failed')}${notice('bad', String(failure))}`;
  }
}

const missing = () => html`${heading('Not found')}<div class="panel">${empty('The console has no such screen', html`Go to the <a href="#/">overview</a>.`)}</div>`;

/** @param {Screen[]} screens @param {Screen} [present] @param {string} [clusterId] */
const navigation = (screens, present, clusterId) => html`
  <nav class="side" aria-label="Screens">
    <button class="skip" @click=${focusScreen}>Skip to the content</button>
    <a class="brand" href="#/"><img src="icon.svg" alt="" width="22" height="22" />Quorate</a>
    ${clusterId ? html`<span class="cluster">${clusterId}</span>` : nothing}
    <ul>
      ${screens.map(screen => html`<li><a href=${link([screen.path])} aria-current=${screen === present ? 'page' : nothing}>${icon(screen.icon)}${screen.title}</a></li>`)}
      <li><a href="docs/README.md">${icon('manual')}Manual</a></li>
    </ul>
    <div class="account">
      <span class="muted">${session.me?.user?.name ?? (session.me ? 'No login needed' : '')}</span>
      <button class="plain" aria-label="Switch between light and dark" title="Switch between light and dark" @click=${switchTheme}>${icon('theme')}</button>
      ${session.me?.user ? html`<button class="plain" aria-label="Log out" title="Log out" @click=${leave}>${icon('logout')}</button>` : nothing}
    </div>
  </nav>`;

const leave = () => logOut().catch(error => toast('bad', `You are still logged in: ${error.message}.`));

/** @param {string | undefined} clusterId @param {Screen | undefined} screen @param {string[]} rest */
function trail(clusterId, screen, rest) {
  const steps = screen ? [screen.title, ...rest] : [];
  return html`
    <div class="trail">
      ${clusterId ? html`<span class="cluster">${clusterId}</span>${icon('right')}` : nothing}
      ${steps.map((step, at) => (at === rest.length ? html`<span>${step}</span>` : html`<a href=${link([screen?.path ?? '', ...rest.slice(0, at)])}>${step}</a>${icon('right')}`))}
    </div>`;
}

/** @typedef {import('../core/query.js').Loaded<Api['ClusterStatus']>} Cluster */

/** @param {Cluster} cluster */
const isStale = ({error, receivedAt = 0}) => error !== undefined && Date.now() - receivedAt > STALE_MS;

/** An old "healthy" would be a lie. @param {Cluster} cluster */
function healthOf(cluster) {
  const state = isStale(cluster) ? status('bad', 'No answer') : cluster.data && health(cluster.data.health);
  return state ? html`<a class="health" href="#/">${state}</a>` : nothing;
}

/** @param {Cluster} cluster */
function updates(cluster) {
  const paused = isPaused();
  const old = paused || isStale(cluster);
  const word = paused ? 'Paused' : !old ? 'Pause updates' : cluster.receivedAt ? ago(Date.now() - cluster.receivedAt) : 'Trying';
  const hint = paused ? 'Resume the updates' : 'Pause the updates';
  return html`<button class="updates ${old ? 'warn' : ''}" title=${hint} aria-label=${old ? `${word}. ${hint}` : word} @click=${() => setParams({paused: !paused})}>
    ${icon(paused ? 'play' : 'pause')}<span>${word}</span></button>`;
}

function focusScreen() {
  document.querySelector('h1')?.focus({preventScroll: true});
}

/** The theme follows the system until the user chooses the other one. It is all that the console stores. */
function switchTheme() {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const {dataset} = document.documentElement;
  dataset.theme = (dataset.theme || system) === 'dark' ? 'light' : 'dark';
  if (dataset.theme === system) {
    dataset.theme = '';
  }
  withStorage(storage => storage.setItem('quorate.theme', dataset.theme ?? ''));
}

/** @param {(storage: Storage) => void} use */
function withStorage(use) {
  try {
    use(localStorage);
  } catch {
    // The browser forbids storage. The theme then lasts as long as the page.
  }
}

let place = JSON.stringify(address().path);

withStorage(storage => (document.documentElement.dataset.theme = storage.getItem('quorate.theme') ?? ''));
addEventListener('hashchange', () => {
  const before = place;
  place = JSON.stringify(address().path);
  dismissAction();
  draw();
  if (place !== before) {
    scrollTo(0, 0);
    focusScreen();
  }
});
// Ages go on while no data arrives.
setInterval(redraw, 1_000);
