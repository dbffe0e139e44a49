// Under `quorate dev` alone: break the cluster while a writer counts what becomes of its records.
import {call, Refusal} from '../core/api.js';
import {redraw} from '../core/draw.js';
import {count, duration, sentence} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {clusterEvents, clusterStatus, now, replicas} from '../core/live.js';
import {reigns} from '../core/past.js';
import {query, refresh} from '../core/query.js';
import {go, link} from '../core/router.js';
import {guardedButton} from '../ui/action.js';
import {generationsOf, story} from '../ui/elections.js';
import {happenings, storyLink} from '../ui/events.js';
import {icon} from '../ui/icons.js';
import {lanes} from '../ui/lanes.js';
import {logs} from '../ui/logs.js';
import {command, figures, heading, notice, panel, partitionLink, status} from '../ui/parts.js';
import {empty, loaded, needs} from '../ui/states.js';
import {DRAWN} from './timeline.js';

const RIGHT = /** @type {const} */ ({operation: 'alter'});
const SPAN_MS = 60_000;
const LEAST_SPAN_MS = 20_000;
/** A kill proves something only while records flow and are checked. It waits until this many are read back, or this long. */
const HEAD_START = 300;
const HEAD_START_MS = 20_000;

/** What the user has done last. @type {{tone: import('../ui/parts.js').Tone, text: string, command?: string} | undefined} */
let outcome;
let working = false;

/** @param {() => Promise<DevState>} change */
async function perform(change) {
  if (working) {
    return;
  }
  working = true;
  try {
    const answer = await change();
    outcome = {tone: 'info', text: answer.message ?? 'done', command: answer.command};
  } catch (failure) {
    outcome = {tone: 'bad', text: Refusal.of(failure).message};
  }
  working = false;
  refresh();
  redraw();
}

const killLeader = () => perform(async () => {
  let {writer} = await call('GET /v1/dev', {});
  if (!writer.running) {
    outcome = {tone: 'info', text: 'starting a writer of numbered records; the leader dies in a moment'};
    ({writer} = await call('POST /v1/dev/writer', {}));
    for (const end = Date.now() + HEAD_START_MS; writer.readBack < HEAD_START && Date.now() < end; ({writer} = await call('GET /v1/dev', {}))) {
      await new Promise(done => setTimeout(done, 200));
    }
  }
  return call('POST /v1/dev/kill-leader', {});
});

const killButton = (/** @type {() => void} */ press) => guardedButton(html`${icon('faults')}Kill the leader`, press, {right: RIGHT, look: 'primary large'});

/** Leads a newcomer from the overview to this screen. */
export const invitation = () => html`
  <div class="invitation">
    <p><strong>This cluster runs on your machine, so you may break it.</strong>
      Kill a leader while records are being written, and see that none is lost.</p>
    ${killButton(() => {
      go(link(['faults']));
      void killLeader();
    })}
  </div>`;

export function faults() {
  const about = 'Break this cluster. A writer appends numbered records, and a reader checks each one.';
  return needs(RIGHT, () => {
    const source = query('GET /v1/dev', {}, {everyMs: 200});
    const running = source.data?.writer.running;
    const writer = guardedButton(html`${icon(running ? 'pause' : 'play')}${running ? 'Stop the writer' : 'Start the writer'}`,
      () => perform(() => call(running ? 'DELETE /v1/dev/writer' : 'POST /v1/dev/writer', {})), {look: 'large'});
    return html`
      ${heading('Faults', {about, actions: html`${writer}${killButton(killLeader)}`})}
      ${loaded(source, board)}`;
  });
}

/** @param {DevState} dev */
function board({nodes, writer}) {
  const started = writer.running || writer.sent > 0;
  const present = started ? replicas(writer.topic, writer.partition) : undefined;
  const leaderId = present?.data?.summary?.leaderId;
  return html`
    <section class="panel" aria-label="Counters">${counters(writer)}</section>
    ${writer.error ? notice('warn', `The writer: ${writer.error}.`) : nothing}
    <section class="panel" aria-label="Nodes">
      <ul class="victims">${nodes.map(node => victim(node, node.nodeId === leaderId))}</ul>
      <div class="last-fault">
        <span role="status">${outcome ? status(outcome.tone, sentence(outcome.text)) : html`<span class="muted">Each fault is real, and shows its command here.</span>`}</span>
        ${outcome?.command ? command(outcome.command) : nothing}
      </div>
    </section>
    ${present?.data ? watching(writer, present.data) : html`<div class="panel">${present && present.error?.status !== 404
      ? loaded(present, () => '')
      : empty('No records are being written', 'Start the writer, or kill the leader right away. The election then appears here.')}</div>`}`;
}

/** @param {DevState['writer']} writer */
function counters({running, recordsPerSecond, acknowledged, readBack, lost, duplicated, failed, pauseMs, longestPauseMs}) {
  // A zero means something only once records have been checked.
  const verdict = (/** @type {number} */ wrong) => (wrong > 0 ? 'bad' : readBack > 0 ? 'ok' : undefined);
  const waits = running && pauseMs >= 500;
  return figures([
    {label: 'Acknowledged', value: count(acknowledged), note: failed > 0 ? `${count(failed)} got no answer` : running ? `${count(recordsPerSecond)} records a second` : 'the writer is stopped'},
    {label: 'Read back', value: count(readBack), note: acknowledged > 0 && readBack + lost === 0 ? 'no check has ended yet' : 'each at its offset'},
    {label: 'Lost', value: count(lost), tone: verdict(lost), note: running || acknowledged === 0 ? 'acknowledged, then missing' : 'until the writer stopped'},
    {label: 'Duplicated', value: count(duplicated), tone: verdict(duplicated), note: 'stored more than once'},
    {label: 'Longest pause', value: duration(Math.max(longestPauseMs, pauseMs)), tone: waits ? 'warn' : undefined, note: waits ? `waiting for ${duration(pauseMs)}` : 'that a record had to wait'},
  ]);
}

/** @param {DevState['nodes'][number]} node @param {boolean} leads */
function victim({nodeId, state, isolated}, leads) {
  const button = (/** @type {string} */ label, /** @type {'kill' | 'pause' | 'resume' | 'isolate' | 'restart' | 'heal'} */ verb) => guardedButton(
    label,
    () => perform(() => (verb === 'heal' ? call('POST /v1/dev/heal', {}) : call(`POST /v1/dev/${verb}`, {nodeId}))),
    {look: `small ${['restart', 'resume', 'heal'].includes(verb) ? 'primary' : ''}`, name: verb === 'heal' ? 'Heal all nodes' : `${label} node ${nodeId}`},
  );
  const dead = state === 'dead';
  const word = dead ? status('bad', 'Dead') : state === 'paused' ? status('warn', 'Paused') : isolated ? status('warn', 'Isolated') : status('ok', leads ? 'Leads' : 'Running');
  return html`
    <li>
      <div class="row"><strong>Node ${nodeId}</strong>${word}</div>
      <div class="row">
        ${dead ? button('Restart', 'restart') : button('Kill', 'kill')}
        ${dead ? nothing : state === 'paused' ? button('Resume', 'resume') : button('Pause', 'pause')}
        ${isolated ? button('Heal', 'heal') : dead ? nothing : button('Isolate', 'isolate')}
      </div>
    </li>`;
}

/** @param {Api['PartitionSummary'] | undefined} summary */
const leaderless = summary => (summary && 2 * summary.live.length <= summary.replicas.length
  ? notice('bad', 'Without a majority the nodes elect no leader and acknowledge no record. Bring a node back, and the writer goes on.')
  : notice('warn', 'There is no leader. The nodes are electing one.'));

/** @param {DevState['writer']} writer @param {Api['PartitionReplicas']} present */
function watching({topic, partition, recordsPerSecond}, present) {
  const source = generationsOf(topic, partition, present.summary);
  const generations = source.data?.generations ?? [];
  const events = happenings(clusterEvents({topic, partition, kinds: DRAWN, limit: 1_000}, SPAN_MS).data?.events ?? []);
  const until = now();
  // The picture of a new partition begins with it.
  const born = Number(generations[0]?.firstTimeMs ?? until);
  const from = until - Math.min(SPAN_MS, Math.max(LEAST_SPAN_MS, until - born));
  const storyOf = (/** @type {string} */ generation) => storyLink(topic, partition, generation);
  const won = generations.at(-1);
  const leaders = loaded(clusterStatus(), cluster => lanes({cluster, events, from, until, storyOf, reigns: reigns(generations, present.summary, events, until)}));
  return html`
    <div class="split">
      <div class="stack">
        <div class="wide-only">${panel('Leaders', leaders, {tools: html`<a href=${link(['timeline'], {topic, partition})}>Timeline</a>`})}</div>
        ${panel('Logs', logs(present, generations, BigInt((recordsPerSecond * SPAN_MS) / 1_000)), {tools: partitionLink(topic, partition)})}
      </div>
      ${panel('The latest election', html`
        ${present.summary?.leaderId ? nothing : html`<div class="padded">${leaderless(present.summary)}</div>`}
        ${loaded(source, () => won && story(topic, partition, won, generations.at(-2)))}`)}
    </div>`;
}
