// The cluster's own diagnosis, as every screen shows it: health, findings and their remedies.
import {bytes, capital, nodeList, plural, sentence, words} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {commandsToCopy, sectionFor} from '../core/remedies.js';
import {link} from '../core/router.js';
import {icon} from './icons.js';
import {command, none, status} from './parts.js';

/** @typedef {import('./parts.js').Tone} Tone */

/** With the groups that it is about. @typedef {Api['Finding'] & {groups?: string[]}} Finding */

/** @type {Record<string, Tone>} */
const TONES = {
  HEALTH_HEALTHY: 'ok',
  HEALTH_DEGRADED: 'warn',
  HEALTH_UNAVAILABLE: 'bad',
  SEVERITY_INFO: 'info',
  SEVERITY_WARNING: 'warn',
  SEVERITY_OUTAGE: 'bad',
  PRESENCE_UP: 'ok',
  PRESENCE_DOWN: 'bad',
  PRESENCE_CUT_OFF: 'bad',
  PRESENCE_SILENT: 'warn',
  PRESENCE_OLDER_RELEASE: 'info',
};

/** @param {Api['ClusterStatus']['health'] | Api['Finding']['severity'] | Api['NodeStatus']['presence']} value */
export const toneOf = value => TONES[value] ?? 'idle';

/** @param {Api['ClusterStatus']['health']} value @param {string} [remark] more exact words */
export const health = (value, remark) => status(toneOf(value), capital(remark || words(value, 'HEALTH')));

/** @param {Api['NodeStatus']} node @returns {{tone: Tone, word: string}} */
export function stateOfNode({presence, standing, disk, trouble}) {
  if (standing !== 'NODE_STANDING_ACTIVE' && standing !== 'NODE_STANDING_UNSPECIFIED' && (standing !== 'NODE_STANDING_LEAVING' || presence === 'PRESENCE_UP')) {
    return standing === 'NODE_STANDING_LOST' ? {tone: 'bad', word: 'Lost its disk'} : {tone: 'idle', word: capital(words(standing, 'NODE_STANDING'))};
  }
  if (presence !== 'PRESENCE_UP') {
    return {tone: toneOf(presence), word: capital(words(presence, 'PRESENCE'))};
  }
  if (trouble || disk?.stalled || disk?.space === 'DISK_SPACE_FULL') {
    return {tone: 'bad', word: trouble ? 'Not admitted' : disk?.stalled ? 'Disk stalled' : 'Disk full'};
  }
  return disk?.space === 'DISK_SPACE_LOW' ? {tone: 'warn', word: 'Disk low'} : {tone: 'ok', word: 'Up'};
}

/** @param {Api['NodeStatus']} node */
export function nodeState(node) {
  const {tone, word} = stateOfNode(node);
  return status(tone, word);
}

/** Names the nodes on which an answer does not rest. @param {Api['Coverage'] | undefined} coverage */
export function silence(coverage) {
  const missing = [...(coverage?.silentNodeIds ?? []), ...(coverage?.olderNodeIds ?? []), ...(coverage?.oversizedNodeIds ?? [])];
  return missing.length > 0 ? html`<span class="note">No report from ${nodeList(missing)}</span>` : nothing;
}

/** Stands before a sum that lacks some partitions. @param {Api['TopicSummary']} topic */
export const atLeast = ({unmeasuredPartitions}) => (unmeasuredPartitions > 0 ? html`<span title="${plural(unmeasuredPartitions, 'partition')} did not answer">≥ </span>` : nothing);

/** A log without records has a few KiB of its own. */
const BARE_LOG_BYTES = 64 << 10;

/** @param {Api['TopicSummary']} topic */
export const isEmpty = ({records, bytes: size, partitions, unmeasuredPartitions}) => records === '0' && unmeasuredPartitions === 0 && Number(size) < BARE_LOG_BYTES * (partitions?.total ?? 1);

/** @param {Api['TopicSummary']} topic */
export const sizeOf = topic => (isEmpty(topic) ? html`<span class="muted">empty</span>` : html`${atLeast(topic)}${bytes(topic.bytes)}`);

/** @param {Api['PartitionSummary']} partition */
export const sizeOfLog = ({bytes: size, lowWatermark, highWatermark}) =>
  (!size ? none : lowWatermark === highWatermark && Number(size) < BARE_LOG_BYTES ? html`<span class="muted">empty</span>` : bytes(size));

/** Links a name such as `orders/0`. The registry has no screen. @param {string} name */
export function namedPartition(name) {
  const [, topic, partition] = /^(.+)\/(\d+)$/.exec(name) ?? [];
  return topic && partition ? html`<a href=${link(['topics', topic, partition])}>${name}</a>` : html`<span>${name === 'metadata' ? 'registry' : name}</span>`;
}

/** In a list of partitions, a node calls the registry "metadata". @param {string} text */
export const withRegistry = text => text.replace(/(?<=(?<!writes): |replica of |log of )metadata(?![\w./-])/g, 'the registry');

/** A text of a node, in which commands stand between backticks. @param {string} text */
export const withCode = text => text.split('`').map((part, at) => (at % 2 === 1 ? html`<code>${part}</code>` : withPages(part)));

/** Links the pages of the manual that a text names. @param {string} text */
const withPages = text => text.split(/\b(docs\/[a-z]+\/[a-z-]+\.md(?:#[a-z0-9-]+)?)/).map((part, at) => (at % 2 === 1 ? html`<a href=${part}>${part}</a>` : part));

/** @param {Api['Finding']} finding */
function remedy({cause, remedy: text}) {
  const section = sectionFor(cause);
  const more = section ? html` <a href=${section}>More in the manual</a>` : nothing;
  return html`<div class="remedy">${icon('arrow')}<div><p>${withCode(sentence(text))}${more}</p>${commandsToCopy(text).map(command)}</div></div>`;
}

/** @param {Finding[]} all */
export const findings = all => html`
  <ul class="findings">
    ${all.map(finding => html`
      <li class=${toneOf(finding.severity)}>
        ${icon(toneOf(finding.severity))}
        <div>
          <p><span class="unseen">${words(finding.severity, 'SEVERITY')}: </span><strong>${withCode(sentence(withRegistry(finding.sentence)))}</strong></p>
          ${finding.evidence.length > 0 ? html`<ul class="evidence">${finding.evidence.map(fact => html`<li>${fact}</li>`)}</ul>` : nothing}
          ${finding.remedy ? remedy(finding) : nothing}
          ${finding.groups ? html`<div class="leads">${finding.groups.map(name => html`<a href=${link(['groups', name])}>${name}</a>`)}<a href=${link(['groups'])}>All groups</a></div>` : nothing}
          ${finding.cause === 'queues-need-attention' ? html`<div class="leads"><a href=${link(['queues'])}>All queues</a></div>` : nothing}
          ${finding.nodeId || finding.partitions.length > 0 || finding.cause === 'leaders-change-often' ? html`
            <div class="leads">
              ${finding.nodeId ? html`<a href=${link(['nodes', finding.nodeId])}>node ${finding.nodeId}</a>` : nothing}
              ${finding.partitions.map(namedPartition)}
              <a href=${link(['timeline'])}>Timeline</a>
            </div>` : nothing}
        </div>
      </li>`)}
  </ul>`;

/** The body of a panel with one result of `explain`. @param {Api['Explanation']} explanation */
export function explained({health: state, sentence: summary, findings: all}) {
  if (all.length === 0) {
    return html`<p class="diagnosis">${status(toneOf(state), sentence(summary))}</p>`;
  }
  return html`${summary === all[0]?.sentence ? nothing : html`<p class="diagnosis">${sentence(summary)}</p>`}${findings(all)}`;
}
