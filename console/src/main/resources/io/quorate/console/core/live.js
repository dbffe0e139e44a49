// The state of the cluster as it changes. It comes from the watch, and from plain calls whenever the watch is silent.
import {call, send} from './api.js';
import {isPaused, latest, load, query} from './query.js';
import {may, session} from './session.js';
import {stream} from './stream.js';

const FRESH_MS = 2_500;

/** @template T @typedef {import('./query.js').Loaded<T>} Loaded */

const nothingWatched = () => ({
  user: session.me?.user?.name,
  /** @type {Loaded<Api['ClusterStatus']>} */
  status: {},
  /** @type {Map<string, Loaded<Api['PartitionReplicas']>>} */
  partitions: new Map(),
  /** When the latest event arrived. */
  eventAt: 0,
});

let watched = nothingWatched();
/** The partitions for which the present drawing has asked. @type {Set<string>} */
const wanted = new Set();
/** The cluster's time minus the browser's. */
let aheadMs = 0;
let pausedAt = 0;

export const mayInspect = () => may({operation: 'describe'});

/** The cluster's time, which may be far from the browser's. It stands still while updates are paused. */
export function now() {
  pausedAt = isPaused() ? pausedAt || Date.now() : 0;
  return (pausedAt || Date.now()) + aheadMs;
}

/** @param {Api['Coverage'] | undefined} coverage of an answer that has just arrived */
function setClock(coverage) {
  const seen = Number(coverage?.nowMs) - Date.now();
  // Delays of the network would make the time jitter.
  if (Math.abs(seen - aheadMs) > 500) {
    aheadMs = seen;
  }
}

/** The shell calls this in each drawing, after the screen has said what it needs. */
export function keepWatching() {
  const partitions = [...wanted];
  wanted.clear();
  if (mayInspect()) {
    stream({key: `watch ${partitions}`, open: signal => send('GET /v1/watch', {partitions}, {signal}), onEvent});
  }
}

/** @param {string} _name @param {Api['WatchClusterResponse']} message */
function onEvent(_name, {status, events, eventsMissed, partitions}) {
  const receivedAt = Date.now();
  if (status) {
    watched.status = {data: status, receivedAt};
    setClock(status.coverage);
  }
  if (events?.length > 0 || eventsMissed) {
    watched.eventAt = receivedAt;
  }
  if (partitions?.length > 0) {
    watched.partitions = new Map(partitions.map(data => [`${data.summary?.topic}/${data.summary?.partition}`, {data, receivedAt}]));
  }
}

/** @template T @param {(all: typeof watched) => Loaded<T> | undefined} pick @param {() => Loaded<T>} poll @returns {Loaded<T>} */
function newest(pick, poll) {
  if (watched.user !== session.me?.user?.name) {
    watched = nothingWatched();
  }
  const {data, receivedAt = 0} = pick(watched) ?? {};
  if (data && (isPaused() || Date.now() - receivedAt < FRESH_MS)) {
    return {data, receivedAt};
  }
  const polled = poll();
  return (polled.receivedAt ?? 0) > receivedAt || polled.error?.passing === false ? polled : {data, receivedAt, error: polled.error};
}

/** The status of the cluster. Needs `mayInspect`. @returns {Loaded<Api['ClusterStatus']>} */
export function clusterStatus() {
  const ask = async (/** @type {AbortSignal} */ signal) => {
    const {status} = await call('GET /v1/cluster/status', {}, {signal});
    setClock(status?.coverage);
    return /** @type {Api['ClusterStatus']} */ (status);
  };
  return newest(all => all.status, () => load('status', ask, {everyMs: 2_000}));
}

/** The replicas of a partition. @param {string} topic @param {number} partition @returns {Loaded<Api['PartitionReplicas']>} */
export function replicas(topic, partition) {
  const name = `${topic}/${partition}`;
  wanted.add(name);
  const poll = () => {
    const answer = query('GET /v1/topics/{topic}/partitions/{partition}/replicas', {topic, partition}, {everyMs: 1_000});
    return {...answer, data: answer.data?.partition};
  };
  return newest(all => all.partitions.get(name), poll);
}

/**
 * Events of all nodes, oldest first. A node that has fallen silent keeps the events that it gave before.
 *
 * @param {RequestOf<'GET /v1/events'>} request
 * @param {number} [spanMs] only those of the last so many ms
 */
export function clusterEvents(request, spanMs) {
  const key = `events ${spanMs} ${JSON.stringify(request)}`;
  const before = /** @type {Api['ListClusterEventsResponse'] & {askedAt: number} | undefined} */ (latest(key));
  const ask = async (/** @type {AbortSignal} */ signal) => {
    const askedAt = Date.now();
    const sinceMs = spanMs ? String(Math.max(0, Math.round(now() - spanMs))) : request.sinceMs;
    const answer = await call('GET /v1/events', {...request, sinceMs}, {signal});
    const kept = before?.events.filter(({nodeId}) => answer.coverage?.silentNodeIds.includes(nodeId)) ?? [];
    const events = [...kept, ...answer.events].toSorted((a, b) => Number(a.event?.timeMs) - Number(b.event?.timeMs));
    return {...answer, events, askedAt};
  };
  return load(key, ask, {everyMs: before && watched.eventAt >= before.askedAt ? 700 : 15_000});
}
