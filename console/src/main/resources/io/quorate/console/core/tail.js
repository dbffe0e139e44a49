// The newest records of a topic, kept up to date by searches. A fast topic costs the page no more than a slow one.

export const TAIL_ROWS = 1_000;
export const FIRST_ROWS = 20;
const STEP_ROWS = 200;
/** A search cuts values, but a key or a header may be as large as a whole record. */
const TAIL_CHARS = 16 << 20;
/** What an empty header costs. */
const HEADER_CHARS = 64;

/**
 * @typedef {object} Tail
 * @property {Api['TopicRecord'][]} records the newest first
 * @property {bigint} skipped the records that the tail has passed over to keep up
 * @property {boolean} undecodable whether any search has left out a batch that cannot be decoded
 * @property {string} cursor empty unless it has a position in each partition
 * @property {Api['PartitionCoverage'][]} partitions as of the latest search
 * @property {Map<number, bigint>} next for each partition, the first offset that the tail has not dealt with
 */

/** @typedef {(request: {cursor?: string, backwards?: boolean, limit: number}) => Promise<Api['SearchResponse']>} Search */

/** Returns the tail with the records that have arrived since `before`. @param {Tail | undefined} before @param {Search} search @returns {Promise<Tail>} */
export async function advance(before, search) {
  if (!before) {
    const newest = await search({backwards: true, limit: FIRST_ROWS});
    return extend({records: [], skipped: 0n, undecodable: false, cursor: '', partitions: [], next: new Map()}, newest, newest.records, newest.startCursor);
  }
  // Without a position in a partition, a search forwards would begin at the start of its log.
  if (before.cursor) {
    const step = await search({cursor: before.cursor, limit: STEP_ROWS});
    if (step.remainingRecords === '0') {
      return extend(before, step, step.records.toReversed(), step.cursor);
    }
  }
  const newest = await search({backwards: true, limit: TAIL_ROWS});
  return extend(before, newest, newest.records, newest.startCursor);
}

/** @param {Tail} before @param {Api['SearchResponse']} page @param {Api['TopicRecord'][]} records @param {string} cursor @returns {Tail} */
function extend(before, {partitions}, records, cursor) {
  const next = new Map(before.next);
  let skipped = before.skipped;
  for (const covered of partitions.filter(each => each.reached)) {
    const {partition, fromOffset, untilOffset} = covered;
    const expected = next.get(partition) ?? BigInt(fromOffset);
    skipped += recordsBetween(covered, expected, BigInt(fromOffset));
    next.set(partition, BigInt(untilOffset) > expected ? BigInt(untilOffset) : expected);
  }
  const fresh = records.filter(({partition, offset}) => BigInt(offset) >= (before.next.get(partition) ?? 0n));
  const positioned = partitions.every(each => each.reached);
  const undecodable = before.undecodable || partitions.some(each => each.undecodableRecords !== '0');
  return {records: withinLimits([...fresh, ...before.records]), skipped, undecodable, cursor: positioned ? cursor : '', partitions, next};
}

/** Counts the offsets in a range that are in no large hole. @param {Api['PartitionCoverage']} partition @param {bigint} from @param {bigint} to */
export function recordsBetween({largeHoles}, from, to) {
  const within = (/** @type {string} */ offset) => (BigInt(offset) < from ? from : BigInt(offset) > to ? to : BigInt(offset));
  return to <= from ? 0n : (largeHoles?.holes ?? []).reduce((left, hole) => left - (within(hole.toOffset) - within(hole.fromOffset)), to - from);
}

/** @param {Api['TopicRecord'][]} records the newest first */
function withinLimits(records) {
  let chars = 0;
  const last = records.findIndex(record => (chars += charsOf(record)) >= TAIL_CHARS);
  return records.slice(0, Math.min(TAIL_ROWS, last < 0 ? records.length : last + 1));
}

/** @param {Api['TopicRecord']} record */
function charsOf({key, keyBase64, value, valueBase64, headers, decodedKey, decodedValue}) {
  const own = (key ?? keyBase64 ?? '').length + (value ?? valueBase64 ?? '').length + (decodedKey?.json ?? '').length + (decodedValue?.json ?? '').length;
  return headers.reduce((sum, header) => sum + HEADER_CHARS + header.name.length + (header.value ?? header.valueBase64 ?? '').length, own);
}
