// Turns generations and events into stretches of time: who led, when nobody did, and when a node was out of contact.

/** @typedef {import('../ui/events.js').Happening} Happening */

/**
 * @typedef {object} Reign
 * @property {Api['Generation']} generation
 * @property {number} from when its leader won
 * @property {number} until
 * @property {boolean} lasts whether its leader still leads
 */

/**
 * @param {Api['Generation'][]} generations oldest first
 * @param {Api['PartitionSummary'] | undefined} present
 * @param {Happening[]} events
 * @param {number} now
 * @returns {Reign[]}
 */
export function reigns(generations, present, events, now) {
  return generations.map((generation, at) => {
    const from = Number(generation.firstTimeMs);
    const lastEntry = Number(generation.lastTimeMs);
    const next = generations[at + 1];
    if (next) {
      return {generation, from, until: Math.max(from, Number(next.firstTimeMs) - Number(next.leaderlessMs ?? 0)), lasts: false};
    }
    if (present?.leaderId && present.generation === generation.generation) {
      return {generation, from, until: Math.max(from, now), lasts: true};
    }
    const end = events.find(event => event.at >= lastEntry && (event.kind === 'EVENT_KIND_LEADERSHIP_LOST'
      ? event.generation === generation.generation
      : event.kind === 'EVENT_KIND_PEER_DISCONNECTED' && event.peerId === generation.leaderId));
    return {generation, from, until: end?.at ?? lastEntry, lasts: false};
  });
}

/**
 * The times at which a node had a connection with no other node.
 *
 * @param {number} id
 * @param {Api['Link'][]} links as they are now; the events lead back from there
 * @param {Happening[]} events oldest first
 * @returns {{from: number, until: number}[]} the ends may be infinite
 */
export function absences(id, links, events) {
  const other = (/** @type {{nodeId: number, peerId: number}} */ pair) => (pair.nodeId === id ? pair.peerId : pair.peerId === id ? pair.nodeId : 0);
  const changes = events.filter(event => other(event) && ['EVENT_KIND_PEER_CONNECTED', 'EVENT_KIND_PEER_DISCONNECTED'].includes(event.kind));
  const own = links.filter(other);
  const connected = new Set(own.filter(link => {
    const first = changes.find(event => other(event) === other(link));
    return first ? first.kind === 'EVENT_KIND_PEER_DISCONNECTED' : link.state === 'LINK_STATE_UP' || link.state === 'LINK_STATE_ONE_SIDED';
  }).map(other));
  // A node was not absent before its first start.
  const born = events.some(event => event.nodeId === id && event.kind === 'EVENT_KIND_NODE_STARTED' && event.sequence === '1');
  const all = connected.size === 0 && own.length > 0 && !born ? [{from: -Infinity, until: Infinity}] : [];
  for (const event of changes) {
    const last = all.at(-1);
    if (event.kind === 'EVENT_KIND_PEER_CONNECTED') {
      connected.add(other(event));
      if (last?.until === Infinity) {
        last.until = event.at;
      }
    } else if (connected.delete(other(event)) && connected.size === 0) {
      all.push({from: event.at, until: Infinity});
    }
  }
  return all;
}
