// The events of the nodes: what each kind means for health, and a list of them.
import {count, moment} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {link} from '../core/router.js';
import {icon} from './icons.js';

/** @typedef {Api['Event']['kind']} Kind */
/** @typedef {Kind extends `EVENT_KIND_${infer Name}` ? Name : never} Name */

/** @param {Name[]} names @returns {Kind[]} */
export const kinds = (...names) => names.map(name => /** @type {const} */ (`EVENT_KIND_${name}`));

/** The kinds that an operator looks for. The others are the steps of an election, and routine. @type {[import('./parts.js').Tone, Kind[]][]} */
const TONES = [
  ['bad', kinds('REPLICA_FAILED', 'REPLICA_QUARANTINED', 'LOSS_ACCEPTED', 'DISK_STALLED', 'DISK_FULL', 'DIRECTORY_OUTDATED', 'SECOND_PROCESS', 'ARCHIVE_GAP')],
  ['warn', kinds('PEER_DISCONNECTED', 'NODE_STOPPING', 'LOG_TRUNCATED', 'LOG_SET_ASIDE', 'DISK_LOW', 'CLOCK_DIFFERS', 'CLOCKS_LEAPT', 'FOLLOWER_LAGS', 'EVENTS_DROPPED', 'ARCHIVE_FAILS')],
  ['ok', kinds('NODE_STARTED', 'PEER_CONNECTED', 'REPLICA_REPAIRED', 'DISK_ANSWERS', 'DISK_HAS_ROOM', 'CLOCK_AGREES', 'CLOCKS_STEADY', 'FOLLOWER_CAUGHT_UP', 'ARCHIVE_WORKS')],
  ['info', kinds('BECAME_LEADER', 'TOPIC_DELETED', 'ARCHIVE_BEGUN')],
];

export const NOTABLE = TONES.flatMap(([, all]) => all);

/** @param {Kind} kind */
export const toneOfEvent = kind => TONES.find(([, all]) => all.includes(kind))?.[0] ?? 'idle';

/** @param {Kind} kind */
export const iconOfEvent = kind => icon(kind === 'EVENT_KIND_BECAME_LEADER' ? 'leader' : toneOfEvent(kind));

/** An event with the fields of its row. @typedef {Api['Event'] & Omit<Api['ClusterEvent'], 'event'> & {at: number}} Happening */

/** @param {Api['ClusterEvent'][]} rows @returns {Happening[]} */
export const happenings = rows => rows.flatMap(({event, ...row}) => (event ? [{...event, ...row, at: Number(event.timeMs)}] : []));

/** @type {Record<string, string>} */
const CAUSES = {
  NO_LEADER: 'there was no leader',
  LEADER_SILENT: 'the leader fell silent',
  LEADER_DISCONNECTED: 'the connection with the leader broke',
  LOST_BEFORE: 'an earlier election had no winner',
  HANDED_OVER: 'the leader handed over',
};

/** Why an election was held. @param {{cause: string}} election */
export const causeOf = ({cause}) => CAUSES[cause] ?? cause.toLowerCase().replaceAll('_', ' ');

/** What the node did. @param {Happening} event */
export const deed = ({kind, folded, generation, sentence}) => (kind !== 'EVENT_KIND_BECAME_LEADER' ? sentence : folded <= 1 ? `won generation ${generation}` : 'won the elections');

/** The address of the story of an election. @param {string} topic @param {number} partition @param {string} generation */
export const storyLink = (topic, partition, generation) => link(['timeline'], {topic, partition, generation});

/** Leaves out the middle of a long name, since names differ at either end. @param {string} name @param {string} href */
const shortLink = (name, href) => html`<a href=${href} title=${name}>${name.length > 40 ? `${name.slice(0, 20)}…${name.slice(-19)}` : name}</a>`;

/** Begins the sentence of an event. @param {Happening} event */
function subject({groupId, topic, partition, folded, partitionCount, partitions, kind, generation}) {
  if (folded > 1) {
    const example = partitions.find(name => /^[^@].*\//.test(name));
    return html`${count(partitionCount)} partitions${example ? html`, such as ${shortLink(example, link(['topics', ...example.split('/')]))}` : nothing}: `;
  }
  const href = kind === 'EVENT_KIND_BECAME_LEADER' ? storyLink(topic, partition, generation) : link(['topics', topic, partition]);
  return topic ? html`${shortLink(`${topic}/${partition}`, href)}: ` : groupId === '0' ? 'Registry: ' : nothing;
}

/** @param {Happening[]} events in the order in which they are shown @param {{millis?: boolean}} options */
export const eventList = (events, {millis = false} = {}) => html`
  <ol class="events">
    ${events.map(event => html`
      <li class=${toneOfEvent(event.kind)}>
        <time>${moment(event.at, {millis})}</time>
        ${iconOfEvent(event.kind)}
        <span>
          ${subject(event)}<strong>Node ${event.nodeId}</strong> ${deed(event)}${event.kind === 'EVENT_KIND_BECAME_LEADER' && event.cause ? `, because ${causeOf(event)}` : ''}
        </span>
      </li>`)}
  </ol>`;
