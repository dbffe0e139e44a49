// The log of each replica as a bar: trimmed, committed in the colours of its generations, durable, and received.
import {ago, capital, count, words} from '../core/format.js';
import {html, nothing, vars} from '../core/html.js';
import {icon} from './icons.js';
import {status, tag} from './parts.js';

/** The share of the width that stands for the part of the log before the picture. */
const STUB = 0.04;

/** The last report of each replica of the partition that was drawn last. A silent node's bar stays where it was. */
let remembered = {groupId: '', /** @type {Map<number, {replica: Api['ReplicaStatus'], at: number}>} */ reports: new Map()};

/** @param {Api['ReplicaStatus']} replica */
export const reported = replica => replica.role !== 'REPLICA_ROLE_UNSPECIFIED';

/** @param {Api['ReplicaStatus']} replica */
export function roleOf(replica) {
  const word = capital(words(replica.role, 'REPLICA_ROLE'));
  switch (replica.role) {
    case 'REPLICA_ROLE_UNSPECIFIED':
      return status('bad', 'No report');
    case 'REPLICA_ROLE_LEADER':
      return tag(html`${icon('leader')}${word}`, 'accent');
    case 'REPLICA_ROLE_FOLLOWER':
      return tag(replica.voter ? word : 'Learner');
    case 'REPLICA_ROLE_FAILED':
    case 'REPLICA_ROLE_QUARANTINED':
      return status('bad', word);
    default:
      return status('warn', 'Asks for votes');
  }
}

/** @param {bigint[]} all */
const largest = all => all.reduce((a, b) => (a > b ? a : b), 0n);

/**
 * @param {Api['PartitionReplicas']} partition
 * @param {Api['Generation'][]} generations oldest first
 * @param {bigint} [most] draws only the last so many records
 */
export function logs({summary, replicas}, generations, most) {
  if (remembered.groupId !== summary?.groupId) {
    remembered = {groupId: summary?.groupId ?? '', reports: new Map()};
  }
  replicas.filter(reported).forEach(replica => {
    if (remembered.reports.get(replica.nodeId)?.replica !== replica) {
      remembered.reports.set(replica.nodeId, {replica, at: Date.now()});
    }
  });
  const rows = replicas.map(present => ({present, last: remembered.reports.get(present.nodeId)}));
  const known = rows.flatMap(({last}) => last?.replica ?? []);
  const end = largest(known.map(replica => BigInt(replica.receivedOffset)));
  const commit = largest(known.map(replica => BigInt(replica.committedOffset)));
  const lowest = known.map(replica => BigInt(replica.lowWatermark)).reduce((a, b) => (a < b ? a : b), end);
  const start = most === undefined ? lowest : largest([lowest, end - most]);
  const stub = start > 0n ? STUB : 0;
  // Only differences of offsets become floating-point numbers, so large offsets lose nothing.
  const share = (/** @type {bigint} */ offset) => (offset < start || end === start ? (offset === start ? stub : 0) : stub + ((1 - stub) * Number(offset - start)) / Number(end - start));
  return html`
    <div class="logs">
      ${rows.map(({present, last}) => html`
        <div class="who"><strong>Node ${present.nodeId}</strong>${roleOf(present)}</div>
        <div class="log ${reported(present) ? '' : 'old'}" aria-hidden="true">
          ${last ? bar(last.replica, generations, share) : nothing}
          ${end > start ? html`<div class="commit" ${vars({from: share(commit)})}></div>` : nothing}
        </div>
        <div class="end" title=${last && !reported(present) ? `As of ${ago(Date.now() - last.at)}` : nothing}>
          ${last ? html`${count(last.replica.durableOffset)}<span class="unseen"> durable</span>` : '–'}
        </div>`)}
      <div class="axis note" aria-hidden="true"><span>offset ${count(start)}</span><span>${end > start ? `committed below ${count(commit)}` : 'no records'}</span></div>
    </div>
    <ul class="legend" aria-hidden="true">
      <li><i class="reign"></i>Committed, by generation</li>
      <li><i class="durable"></i>On disk</li>
      <li><i class="received"></i>Received</li>
      ${known.some(replica => replica.lowWatermark !== '0') ? html`<li><i class="trimmed"></i>Trimmed</li>` : nothing}
    </ul>`;
}

/** @param {Api['ReplicaStatus']} replica @param {Api['Generation'][]} generations @param {(offset: bigint) => number} share */
function bar(replica, generations, share) {
  const [low = 0, committed = 0, durable = 0, received = 0] = [replica.lowWatermark, replica.committedOffset, replica.durableOffset, replica.receivedOffset]
    .map(offset => share(BigInt(offset)));
  // A follower may know of a commit before its own flush has ended.
  const safe = Math.min(committed, durable);
  const part = (/** @type {string} */ kind, /** @type {number} */ from, /** @type {number} */ to, /** @type {View} */ label = nothing) =>
    to > from ? html`<div class=${kind} ${vars({from, to})}>${label}</div>` : nothing;
  return html`
    ${part('trimmed', 0, low)}
    ${part('reign earlier', low, Math.min(safe, generations[0] ? share(BigInt(generations[0].firstOffset)) : 1))}
    ${generations.map(({generation, firstOffset}, at) => {
      const next = generations[at + 1];
      const to = Math.min(safe, next ? share(BigInt(next.firstOffset)) : 1);
      return part(`reign generation-${at % 3}`, Math.max(low, share(BigInt(firstOffset))), to, html`<span>generation ${generation}</span>`);
    })}
    ${part('durable', safe, durable)}
    ${part('received', durable, received)}`;
}
