// Finds the settings of a topic that have no effect, as quorate topic create and alter do.
import {DURATION, written} from './units.js';

/** @param {Record<string, string>} settings */
const policyOf = settings => settings['cleanup.policy'] ?? 'delete';

/**
 * One sentence for each setting that a change has named in vain, or has put out of effect.
 *
 * @param {string[]} named by the change
 * @param {Record<string, string>} after as the node describes them
 * @param {Record<string, string>} before absent for a new topic
 */
export function withoutEffect(named, after = {}, before = after) {
  const number = (/** @type {string} */ name) => BigInt(/^\d+$/.exec(after[name] ?? after[`inherited.${name}`] ?? '')?.[0] ?? 0);
  const isCompacted = after.compaction === 'on' && policyOf(after).includes('compact');
  const sentences = ['retention.ms', 'retention.bytes']
    .filter(name => number(name) > 0n && !policyOf(after).includes('delete'))
    .filter(name => policyOf(before).includes('delete') || (isCompacted && named.includes(name)))
    .map(name => `${name} deletes nothing while cleanup.policy lacks delete. For a retention too, set cleanup.policy=compact,delete.`);
  if (named.includes('compaction') && after.compaction === 'on' && !isCompacted) {
    sentences.push('compaction=on does nothing while cleanup.policy lacks compact. Set cleanup.policy=compact, or compact,delete to keep a retention.');
  }
  const [minLag, maxLag] = [number('min.compaction.lag.ms'), number('max.compaction.lag.ms')];
  if (isCompacted && maxLag > 0n && minLag > maxLag && named.length > 0) {
    sentences.push(`max.compaction.lag.ms erases no value within ${written(DURATION, maxLag)}, because min.compaction.lag.ms keeps every record for ${written(DURATION, minLag)}.`);
  }
  return sentences;
}
