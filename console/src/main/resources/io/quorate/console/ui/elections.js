// The generations of a partition, and the story of the election that began one.
import {call} from '../core/api.js';
import {count, duration, moment, sentence} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {clusterEvents, now} from '../core/live.js';
import {latest, load} from '../core/query.js';
import {causeOf, deed, happenings, iconOfEvent, kinds, toneOfEvent} from './events.js';
import {silence} from './health.js';
import {nodeLink, none} from './parts.js';
import {empty, loaded} from './states.js';
import {table} from './table.js';

/** How long before the time without a leader a cause may lie, and how long after it a follower may learn the result. */
const BEFORE_MS = 5_000;
const AFTER_MS = 2_000;
const MOST_STEPS = 40;

const CAUSING = kinds('PEER_DISCONNECTED', 'NODE_STOPPING', 'DISK_STALLED', 'DISK_FULL', 'REPLICA_FAILED', 'REPLICA_QUARANTINED');
const VOTING = kinds('LEADERSHIP_LOST', 'PRE_VOTE_STARTED', 'PRE_VOTE_REFUSED', 'ELECTION_STARTED', 'VOTE_GRANTED', 'VOTE_REFUSED', 'BECAME_LEADER', 'RAFT');

/**
 * The newest generations. They are asked for again as soon as the leader changes.
 *
 * @param {string} topic
 * @param {number} partition
 * @param {Api['PartitionSummary'] | undefined} present
 */
export function generationsOf(topic, partition, present) {
  const key = `generations ${topic}/${partition} ${present?.groupId}`;
  const before = /** @type {Api['ListGenerationsResponse'] | undefined} */ (latest(key))?.generations ?? [];
  const ask = async (/** @type {AbortSignal} */ signal) => {
    const answer = await call('GET /v1/topics/{topic}/partitions/{partition}/generations', {topic, partition}, {signal});
    // Only its winner knows the cause of an election, and may have fallen silent since.
    const known = (/** @type {Api['Generation']} */ each) => {
      const {cause, leaderlessMs, firstTimeMs, leaderId} = (each.cause ? each : before.find(old => old.generation === each.generation && old.cause)) ?? each;
      return {...each, cause, leaderlessMs, firstTimeMs, leaderId};
    };
    return {...answer, generations: answer.generations.map(known)};
  };
  const newest = before.at(-1);
  const behind = present?.leaderId && (newest?.generation !== present.generation || (!newest.cause && now() - Number(newest.firstTimeMs) < BEFORE_MS));
  return load(key, ask, {everyMs: behind ? 250 : present?.leaderId ? 10_000 : 2_000});
}

/** @param {Api['Generation'][]} generations oldest first @param {(generation: string) => string} [storyOf] @param {string} [chosen] */
export const generationTable = (generations, storyOf, chosen) => table({
  label: 'Generations',
  rows: generations.map((each, at) => ({...each, colour: at % 3})).toReversed(),
  key: row => row.generation,
  selected: row => row.generation === chosen,
  columns: [
    {title: 'Generation', cell: ({generation, colour}) => html`<span class="nowrap"><i class="swatch generation-${colour}"></i>${storyOf ? html`<a href=${storyOf(generation)}>Generation ${generation}</a>` : `Generation ${generation}`}</span>`},
    {title: 'Leader', cell: row => (row.leaderId ? nodeLink(row.leaderId) : none)},
    {title: 'Since', cell: row => (row.firstTimeMs === '0' ? none : moment(row.firstTimeMs))},
    {title: 'No leader for', kind: 'number', cell: row => (row.leaderlessMs === undefined ? none : duration(row.leaderlessMs))},
    {title: 'First offset', kind: 'number', cell: row => count(row.firstOffset)},
    {title: 'Cause', kind: 'wide', cell: row => causeOf(row) || none},
  ],
});

/**
 * Who lost whom, who asked, who refused and why, who won, and what was cut.
 *
 * @param {string} topic
 * @param {number} partition
 * @param {Api['Generation']} won
 * @param {Api['Generation'] | undefined} before
 */
export function story(topic, partition, won, before) {
  const wonAt = Number(won.firstTimeMs);
  const since = Math.max(Number(before?.firstTimeMs ?? 0), wonAt - Number(won.leaderlessMs ?? 0) - BEFORE_MS);
  const steps = clusterEvents({topic, partition, kinds: [...CAUSING, ...VOTING], sinceMs: String(since), untilMs: String(wonAt + AFTER_MS), limit: 1_000});
  // A former leader cuts its log only when it returns.
  const cuts = clusterEvents({topic, partition, kinds: kinds('LOG_TRUNCATED'), sinceMs: String(since)}).data?.events ?? [];
  const [first, last] = [BigInt(before?.generation ?? 0), BigInt(won.generation)];
  const belongs = (/** @type {import('./events.js').Happening} */ {kind, generation, at}) => {
    if (CAUSING.includes(kind)) {
      return at <= wonAt;
    }
    const ofEarlierElection = BigInt(generation) === first && !kinds('LEADERSHIP_LOST', 'PRE_VOTE_STARTED', 'PRE_VOTE_REFUSED', 'RAFT').includes(kind);
    const ofLaterElection = BigInt(generation) === last && at > wonAt && !kinds('BECAME_LEADER', 'VOTE_GRANTED', 'VOTE_REFUSED', 'ELECTION_STARTED').includes(kind);
    return BigInt(generation) >= first && BigInt(generation) <= last && !ofEarlierElection && !ofLaterElection;
  };
  return html`
    <p class="outcome">
      <strong>${won.leaderId ? `Node ${won.leaderId}` : 'A node'} won generation ${won.generation}</strong>
      ${won.cause ? sentence(causeOf(won)) : nothing}
      ${won.leaderlessMs === undefined ? nothing : html`<span>The winner had known no leader for <span class="nowrap">${duration(won.leaderlessMs)}</span>.</span>`}
    </p>
    ${loaded(steps, ({events, coverage}) => {
      // Clocks may differ by half a second, so the generation comes before the time.
      const rank = (/** @type {import('./events.js').Happening} */ step) => (step.cause === 'NEWER_TERM' ? last : BigInt(step.generation));
      const told = [
        ...happenings(events).filter(belongs).toSorted((a, b) => Number(rank(a) - rank(b))),
        ...happenings(cuts).filter(cut => cut.generation === won.generation),
      ];
      return told.length === 0 ? empty('The nodes have no events of this election') : html`${stepList(told)}<p class="outcome-note"><span class="note">Times count from the first step.</span> ${silence(coverage)}</p>`;
    })}`;
}

/** @param {import('./events.js').Happening[]} steps */
function stepList(steps) {
  const began = steps[0]?.at ?? 0;
  const omitted = steps.length - MOST_STEPS;
  return html`
    <ol class="story">
      ${steps.map((step, at) => {
        if (omitted > 0 && at >= MOST_STEPS / 2 && at < MOST_STEPS / 2 + omitted) {
          return at === MOST_STEPS / 2 ? html`<li class="idle"><time></time><i></i><span class="muted">${count(omitted)} more steps</span></li>` : nothing;
        }
        const tone = toneOfEvent(step.kind);
        const after = step.at - began;
        return html`
          <li class=${tone}>
            <time title=${moment(step.at, {millis: true})}>${at === 0 ? moment(step.at) : `${after < 0 ? '−' : '+'}${duration(Math.abs(after))}`}</time>
            <i>${tone === 'idle' ? nothing : iconOfEvent(step.kind)}</i>
            <span><strong>Node ${step.nodeId}</strong> ${deed(step)}</span>
          </li>`;
      })}
    </ol>`;
}
