// The compaction of a topic: how far it is, why the topic does not shrink, and which changes delete records.
import {ago, bytes, count} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {now} from '../core/live.js';
import {DURATION, limit} from '../core/units.js';
import {findings} from '../ui/health.js';
import {figures, panel} from '../ui/parts.js';

/** @typedef {{minLag: bigint, maxLag: bigint, tombstones: bigint}} Lags in ms */

/** The settings that need the right to delete once a topic is compacted. */
export const LAGS = /^(m(in|ax)\.compaction\.lag|delete\.retention)\.ms$/;

/** Absent unless the topic is compacted. An empty value is the default. @param {Record<string, string>} settings @returns {Lags | undefined} */
export function lagsOf(settings) {
  const ms = (/** @type {string} */ name, /** @type {bigint} */ otherwise) => {
    const text = settings[name] || String(otherwise);
    // A text that only the node can read counts as the strictest.
    return /^\d+$/.test(text) ? BigInt(text) : (limit(DURATION, text) ?? 0n);
  };
  return settings.compaction === 'on' && settings['cleanup.policy']?.includes('compact')
    ? {minLag: ms('min.compaction.lag.ms', 0n), maxLag: ms('max.compaction.lag.ms', (1n << 63n) - 1n), tombstones: ms('delete.retention.ms', 86_400_000n)}
    : undefined;
}

/** The next lags if compaction starts, or removes records earlier. @param {Record<string, string>} present @param {[string, string][]} given */
export function stricterCompaction(present, given) {
  const next = {...present, ...Object.fromEntries(given)};
  // The node switches compaction on for a topic that gets the policy.
  const starts = !present['cleanup.policy']?.includes('compact') && !present.compaction && !next.compaction;
  const [before, after] = [lagsOf(present), lagsOf(starts ? {...next, compaction: 'on'} : next)];
  return after && (!before || after.minLag < before.minLag || after.maxLag < before.maxLag || after.tombstones < before.tombstones) ? after : undefined;
}

/** @param {Api['TopicSummary']} summary */
export function compactionPanel({compaction, compactionFindings}) {
  if (!compaction && compactionFindings.length === 0) {
    return nothing;
  }
  return panel('Compaction', html`${compaction ? progress(compaction) : nothing}${compactionFindings.length > 0 ? findings(compactionFindings) : nothing}`);
}

/** @param {Api['CompactionProgress']} compaction */
const progress = ({liveBytes, dirtyBytes, tombstones, lastSweepMs, removedBytes}) => figures([
  {label: 'Live', value: bytes(liveBytes), note: 'kept by sweeps'},
  {label: 'Dirty', value: bytes(dirtyBytes), note: 'waits for a sweep'},
  {label: 'Tombstones', value: count(tombstones), note: 'of deleted keys'},
  {label: 'Last sweep', value: lastSweepMs === '0' ? 'Never' : ago(now() - Number(lastSweepMs)), note: removedBytes === '0' ? undefined : `removed ${bytes(removedBytes)}`},
]);
