// The picture of the timeline: a lane for each node. Bars are generations, and marks are events.
import {clock, duration, moment} from '../core/format.js';
import {html, nothing, repeat, vars} from '../core/html.js';
import {absences} from '../core/past.js';
import {iconOfEvent, toneOfEvent} from './events.js';
import {stateOfNode} from './health.js';
import {icon} from './icons.js';

/** Shares of the width. Marks and labels that are closer would cover each other. */
const MARK_ROOM = 0.022;
const LABEL_ROOM = 0.11;
const TICKS_MS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200].map(seconds => seconds * 1_000);
const WORST_FIRST = ['bad', 'warn', 'info', 'ok', 'idle'];

/** @typedef {import('./events.js').Happening} Happening */
/** @typedef {import('../core/past.js').Reign} Reign */

/**
 * @typedef {object} Picture
 * @property {Api['ClusterStatus']} cluster
 * @property {Happening[]} events oldest first
 * @property {number} from
 * @property {number} until
 * @property {Reign[]} [reigns] of one partition
 * @property {(generation: string) => string} [storyOf] the address of an election
 * @property {string} [chosen] the generation whose story is shown
 */

/** @param {Picture} picture */
export function lanes(picture) {
  const {cluster, from, until, reigns} = picture;
  const ids = cluster.nodes.filter(node => node.standing !== 'NODE_STANDING_REMOVED').map(node => node.nodeId);
  const stranger = reigns?.some(reign => reign.until > from && reign.from < until && !ids.includes(reign.generation.leaderId));
  const step = TICKS_MS.find(each => (until - from) / each <= 7) ?? 86_400_000;
  const ticks = Array.from({length: 8}, (_, at) => (Math.ceil(from / step) + at) * step).filter(tick => tick <= until);
  const share = shareOf(picture);
  return html`
    <div class="lanes ${reigns ? 'with-elections' : ''}">
      <div class="names" aria-hidden="true">
        ${cluster.nodes.filter(node => ids.includes(node.nodeId)).map(node => html`<div class=${stateOfNode(node).tone}>${icon(stateOfNode(node).tone)}Node ${node.nodeId}</div>`)}
        ${stranger ? html`<div class="idle">${icon('idle')}Unknown</div>` : nothing}
      </div>
      <div class="plot">
        <div aria-hidden="true">
          ${ticks.map(tick => html`<div class="tick" ${vars({from: share(tick)})}>${share(tick) > 0.03 && share(tick) < 0.97 ? html`<span>${clock(tick).slice(0, step < 60_000 ? 8 : 5)}</span>` : nothing}</div>`)}
          ${ids.map(id => lane(picture, id, leader => leader === id))}
          ${stranger ? lane(picture, 0, leader => !ids.includes(leader)) : nothing}
        </div>
        ${reigns ? gaps(picture, reigns) : nothing}
      </div>
    </div>
    <ul class="legend" aria-hidden="true">
      ${reigns ? html`<li><i class="reign"></i>Leads</li><li><i class="gap"></i>No leader</li>` : html`<li class="info">${icon('leader')}Elected</li>`}
      <li><i class="absent"></i>Out of contact</li>
      <li class="warn">${icon('warn')}Trouble</li>
      <li class="bad">${icon('bad')}Damage</li>
      <li class="ok">${icon('ok')}Recovery</li>
    </ul>`;
}

/** @param {Picture} picture */
const shareOf = ({from, until}) => (/** @type {number} */ ms) => Math.min(1, Math.max(0, (ms - from) / (until - from)));

/** @param {Picture} picture @param {number} id @param {(leaderId: number) => boolean} leads */
function lane(picture, id, leads) {
  const {cluster, events, reigns} = picture;
  const share = shareOf(picture);
  const inside = (/** @type {{from: number, until: number}} */ stretch) => stretch.until > picture.from && stretch.from < picture.until;
  const place = (/** @type {{from: number, until: number}} */ stretch) => vars({from: share(stretch.from), to: share(stretch.until)});
  // The status may know of a loss before the events do.
  const heardMs = cluster.nodes.find(node => node.nodeId === id)?.lastContactMs;
  const heardAt = heardMs === undefined ? -Infinity : Number(cluster.coverage?.nowMs) - Number(heardMs);
  const absent = absences(id, cluster.links, events).map(each => (each.from === -Infinity && each.until === Infinity ? {...each, from: heardAt} : each));
  return html`
    <div class="lane">
      ${absent.filter(inside).map(absence => html`<div class="absent" ${place(absence)}><span>out of contact</span></div>`)}
      ${reigns?.map((reign, at) => (leads(reign.generation.leaderId) && inside(reign)
        ? html`<div class="reign generation-${at % 3}" title="Generation ${reign.generation.generation}" ${place(reign)}><span>generation ${reign.generation.generation}</span></div>`
        : nothing))}
      ${marks(picture, id).map(group => {
        const [worst] = group.toSorted((a, b) => WORST_FIRST.indexOf(toneOfEvent(a.kind)) - WORST_FIRST.indexOf(toneOfEvent(b.kind)));
        const words = group.slice(0, 8).map(event => `${moment(event.at, {millis: true})} ${event.sentence}`).join('\n');
        return worst && html`<div class="mark ${toneOfEvent(worst.kind)}" title=${words} ${vars({from: share(worst.at)})}>${iconOfEvent(worst.kind)}</div>`;
      })}
    </div>`;
}

/** The events of a node, in groups that share a mark. @param {Picture} picture @param {number} id */
function marks({events, from, until, reigns}, id) {
  /** @type {Happening[][]} */
  const groups = [];
  for (const event of events) {
    const drawnAsBar = reigns && event.kind === 'EVENT_KIND_BECAME_LEADER';
    if (event.nodeId === id && event.at >= from && event.at <= until && !drawnAsBar && toneOfEvent(event.kind) !== 'idle') {
      const near = event.at - (groups.at(-1)?.[0]?.at ?? -Infinity) < MARK_ROOM * (until - from);
      void (near ? groups.at(-1)?.push(event) : groups.push([event]));
    }
  }
  return groups;
}

/** The times without a leader, each with a label that leads to the story of its election. @param {Picture} picture @param {Reign[]} reigns */
function gaps(picture, reigns) {
  const {storyOf, chosen} = picture;
  const share = shareOf(picture);
  const elections = reigns.flatMap(({generation, from}, at) => {
    const began = reigns[at - 1]?.until;
    return began !== undefined && from >= picture.from && began <= picture.until ? [{generation, from: began, until: from, x: share((began + from) / 2)}] : [];
  });
  const last = reigns.at(-1);
  const open = last && !last.lasts && last.until < picture.until ? {from: last.until, x: share((Math.max(last.until, picture.from) + picture.until) / 2)} : undefined;
  /** The chosen election has the first claim to room, then the newest. */
  const taken = open ? [open.x] : [];
  const labelled = elections.toReversed().toSorted((a, b) => Number(b.generation.generation === chosen) - Number(a.generation.generation === chosen))
    .filter(({x}) => taken.every(other => Math.abs(other - x) > LABEL_ROOM) && taken.push(x));
  return html`
    ${elections.map(gap => html`<div class="gap" ${vars({from: share(gap.from), to: share(gap.until)})}></div>`)}
    ${open ? html`<div class="gap" ${vars({from: share(open.from), to: 1})}></div><span class="election open" ${vars({from: open.x})}>no leader</span>` : nothing}
    ${repeat(labelled.toSorted((a, b) => a.x - b.x), gap => gap.generation.generation, ({generation, x}) => html`
      <a class="election" href=${storyOf?.(generation.generation) ?? nothing} aria-current=${generation.generation === chosen} ${vars({from: x})}>
        ${icon('leader')}<span class="unseen">Election of generation ${generation.generation}:</span>
        ${generation.leaderlessMs === undefined ? 'elected' : duration(generation.leaderlessMs)}
      </a>`)}`;
}
