// The key / finds a screen, a topic, a partition, a group or a node by the beginning of its name.
import {draw, redraw} from '../core/draw.js';
import {html, nothing} from '../core/html.js';
import {clusterStatus, mayInspect} from '../core/live.js';
import {query} from '../core/query.js';
import {go, link} from '../core/router.js';
import {icon} from './icons.js';

const EACH_KIND = 5;

/** @typedef {{name: string, kind: string, icon: import('./icons.js').Icon, href: string}} Match */

/** @type {{text: string, chosen: number} | undefined} */
let open;

const element = () => /** @type {HTMLDialogElement | null} */ (document.getElementById('find'));

export function openFinder() {
  open = {text: '', chosen: 0};
  draw();
  element()?.showModal();
}

/** @param {string} text @param {import('./shell.js').Screen[]} screens */
function search(text, screens) {
  const [, prefix = text, number] = /^(.+)\/(\d*)$/.exec(text) ?? [];
  const topics = query('GET /v1/summaries/topics', {prefix, limit: EACH_KIND, internal: prefix.startsWith('@')}, {slot: 'find topics'});
  const groups = text ? query('GET /v1/summaries/groups', {prefix: text, limit: EACH_KIND}, {slot: 'find groups', everyMs: Infinity}) : {};
  const nodes = text && mayInspect() ? clusterStatus().data?.nodes : [];
  const lower = text.toLowerCase();
  /** @type {(Match | false)[]} */
  const matches = [
    ...(topics.data?.topics ?? []).map(/** @returns {Match | false} */ ({name, partitions}) =>
      number
        ? name === prefix && Number(number) < (partitions?.total ?? 0) && {name: text, kind: 'Partition', icon: 'topics', href: link(['topics', name, Number(number)])}
        : name.startsWith(prefix) && {name, kind: 'Topic', icon: 'topics', href: link(['topics', name])}),
    ...(groups.data?.groups ?? []).map(({group}) => group?.name ?? '').map(/** @returns {Match | false} */ name =>
      name.startsWith(text) && {name, kind: 'Group', icon: 'groups', href: link(['groups', name])}),
    ...(nodes ?? []).map(/** @returns {Match | false} */ ({nodeId, clientAddress}) =>
      [`node ${nodeId}`, `n${nodeId}`, `${nodeId}`, clientAddress].some(name => name.startsWith(lower)) &&
      {name: `node ${nodeId}`, kind: 'Node', icon: 'nodes', href: link(['nodes', nodeId])}),
    ...screens.map(screen => screen.title.toLowerCase().startsWith(lower) && {name: screen.title, kind: 'Screen', icon: screen.icon, href: link([screen.path])}),
  ];
  const error = topics.error ?? groups.error;
  const lack = error ? `Some names may be missing: ${error.message}.` : topics.data ? '' : 'Searching…';
  return {matches: matches.filter(match => match !== false), lack};
}

/** @param {import('./shell.js').Screen[]} screens */
export function finder(screens) {
  if (!open) {
    return nothing;
  }
  const own = open;
  const {matches, lack} = search(own.text.trim(), screens);
  const chosen = Math.min(own.chosen, matches.length - 1);
  const pick = (/** @type {Match | undefined} */ match) => {
    if (match) {
      element()?.close();
      go(match.href);
    }
  };
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    const step = {ArrowDown: 1, ArrowUp: -1, Enter: 0}[event.key];
    if (step !== undefined) {
      event.preventDefault();
      own.chosen = (chosen + step + matches.length) % matches.length || 0;
      pick(step === 0 ? matches[chosen] : undefined);
      redraw();
    }
  };
  const onInput = (/** @type {FieldEvent} */ event) => {
    Object.assign(own, {text: event.target.value, chosen: 0});
    draw();
  };
  const onClose = () => {
    open = undefined;
    redraw();
  };
  return html`
    <dialog id="find" aria-label="Find" closedby="any" @close=${onClose}>
      <label class="filter">
        ${icon('search')}
        <input role="combobox" aria-label="Name" aria-controls="found" aria-expanded=${matches.length > 0} aria-activedescendant=${chosen < 0 ? nothing : `found-${chosen}`}
          placeholder="Find a topic, partition, group or node" spellcheck="false" autocomplete="off" autocapitalize="off" maxlength="255" @input=${onInput} @keydown=${onKey} />
      </label>
      <ul id="found" role="listbox" aria-label="Matches" ?hidden=${matches.length === 0}>
        ${matches.map((match, at) => html`
          <li id="found-${at}" role="option" aria-selected=${at === chosen} @click=${() => pick(match)}>${icon(match.icon)}${match.name}<span class="note">${match.kind}</span></li>`)}
      </ul>
      ${lack || matches.length === 0 ? html`<p class="muted">${lack || 'No name begins with this.'}</p>` : nothing}
    </dialog>`;
}

addEventListener('keydown', event => {
  const typing = event.target instanceof Element && event.target.closest('input, textarea, select, dialog');
  if (event.key === '/' && !typing && !event.ctrlKey && !event.metaKey && document.querySelector('.shell')) {
    event.preventDefault();
    openFinder();
  }
});
