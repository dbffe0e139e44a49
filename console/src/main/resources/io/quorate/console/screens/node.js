// One node: its state, load, events, partitions and settings, and the changes to its membership.
import {call} from '../core/api.js';
import {quorate} from '../core/commands.js';
import {ago, bytes, count, duration, moment, plural, sentence, words} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {clusterEvents, clusterStatus, now} from '../core/live.js';
import {query} from '../core/query.js';
import {link, param} from '../core/router.js';
import {actionButton} from '../ui/action.js';
import {eventList, happenings, NOTABLE} from '../ui/events.js';
import {findings, namedPartition, nodeState, withCode} from '../ui/health.js';
import {choices, facts, filter, heading, none, notice, panel, status, tag} from '../ui/parts.js';
import {empty, loaded, needs} from '../ui/states.js';
import {table} from '../ui/table.js';
import {loadPanel, since} from './overview.js';
import {partitionList} from './partition-list.js';

export const CHANGE = 'POST /v1/cluster/changes';

const EXPIRES_SOON_MS = 30 * 86_400_000;
const SHOWN_EVENTS = 7;

/** @param {string} id */
export function nodeScreen(id) {
  /** @type {import('../core/query.js').Loaded<Api['ClusterStatus']>} */
  let source = {};
  const lack = needs({operation: 'describe'}, () => loaded((source = clusterStatus()), () => empty('The cluster has no such node', html`See <a href=${link(['nodes'])}>all nodes</a>.`)));
  const cluster = source.data;
  const node = cluster?.nodes.find(({nodeId}) => String(nodeId) === id);
  if (!cluster || !node) {
    return html`${heading(`Node ${id}`)}<div class="panel">${lack}</div>`;
  }
  const {nodeId, standing} = node;
  const about = html`${nodeState(node)}<span>${since(node)}</span>${nodeId === cluster.metadataLeaderId ? tag('leads the registry', 'accent') : nothing}${cluster.metadataVoterIds.includes(nodeId) ? tag('votes in the registry') : nothing}`;
  const others = cluster.nodes.filter(other => other !== node && ['NODE_STANDING_ACTIVE', 'NODE_STANDING_ADDED'].includes(other.standing));
  const actions = standing === 'NODE_STANDING_REMOVED' ? undefined : html`
    ${standing === 'NODE_STANDING_LOST' ? readmit(nodeId) : nothing}${others.length > 0 ? html`${drain(nodeId)}${replace(nodeId, others)}${remove(nodeId)}` : nothing}`;
  const view = param('view');
  return html`
    ${heading(`Node ${id}`, {about, actions})}
    <div>${choices('View', 'view', [['status', 'Status'], ['partitions', 'Partitions'], ['settings', 'Settings']], {cursor: '', sort: ''})}</div>
    ${view === 'partitions' ? partitionList('Partitions with a replica here', {nodeId}) : view === 'settings' ? settings(nodeId) : loaded(source, () => state(cluster, node))}`;
}

/** @param {Api['NodeSecurity'] | undefined} security */
export function certificate(security) {
  if (security?.certificateExpiresMs === undefined) {
    return security ? html`<span class="muted">no TLS</span>` : none;
  }
  const leftMs = Number(security.certificateExpiresMs) - now();
  const left = html`<span title="Until ${moment(security.certificateExpiresMs)}">${duration(leftMs)} left</span>`;
  return leftMs <= 0 ? status('bad', 'Expired') : leftMs < EXPIRES_SOON_MS ? status('warn', left) : left;
}

/** @param {Api['Scrub'] | undefined} progress */
export function scrub(progress) {
  if (!progress?.on) {
    return progress ? html`<span class="muted">off</span>` : none;
  }
  const {running, logsDone, logs, lastEndedMs} = progress;
  return running ? `${count(logsDone)} of ${plural(logs, 'log')} read` : lastEndedMs === undefined ? html`<span class="muted">no pass yet</span>` : `ended ${ago(lastEndedMs)}`;
}

/** @param {Api['ClusterStatus']} cluster @param {Api['NodeStatus']} node */
function state(cluster, node) {
  const own = cluster.findings.filter(finding => finding.nodeId === node.nodeId);
  const events = loaded(clusterEvents({nodeIds: [node.nodeId], kinds: NOTABLE, limit: SHOWN_EVENTS}), ({events: rows, coverage}) => {
    const silent = coverage?.silentNodeIds.includes(node.nodeId);
    return rows.length > 0 ? eventList(happenings(rows).slice(-SHOWN_EVENTS).toReversed())
      : silent ? empty('No report from this node', 'Its events return with it. The timeline has what the others saw.') : empty('Nothing has happened');
  });
  return html`
    ${own.length > 0 ? panel('Findings', findings(own)) : node.trouble ? notice('bad', sentence(node.trouble)) : nothing}
    ${loadPanel(node.figures, node.nodeId)}
    <div class="split even">
      ${panel('Details', details(node), {note: node.version ? undefined : 'No report from this node'})}
      ${panel('Latest events', events, {tools: html`<a href=${link(['timeline'])}>Timeline</a>`})}
    </div>`;
}

/** @param {Api['NodeStatus']} node */
function details(node) {
  const {security, disk, clock, figures, neededBy, neededByNames} = node;
  const note = (/** @type {View} */ text) => html`<div class="note">${text}</div>`;
  const address = (/** @type {string} */ text) => (text ? html`<code>${text}</code>` : none);
  const aheadMs = Number(clock?.aheadMs);
  /** @type {([string, View] | false | undefined)[]} */
  const all = [
    ['Partitions', html`leads ${count(node.leads)}, and has ${plural(node.replicas, 'replica')}`],
    node.presence === 'PRESENCE_UP' && ['If it fails', neededBy === 0 ? status('ok', 'No quorum is lost') : html`
      ${status('warn', `${plural(neededBy, 'quorum')} would be lost`)}<div class="leads">${neededByNames.map(namedPartition)}</div>`],
    node.zone !== '' && ['Zone', node.zone],
    ['Clients', address(node.clientAddress)],
    ['Peers', address(node.peerAddress)],
    node.kafkaAddress !== '' && ['Kafka', address(node.kafkaAddress)],
    node.kafkaListeners.length > 0 && ['Listeners', html`${node.kafkaListeners.map(each => html`<div>${address(each.address)}${note(`${each.name}, ${each.protocol}`)}</div>`)}`],
    node.version !== '' && ['Release', html`${node.version}${note(html`<code>${node.commit}</code>`)}`],
    node.featureLevel !== undefined && ['Feature level', `up to ${node.featureLevel}`],
    figures && ['Disk', html`${bytes(figures.storedBytes)} stored${disk?.freeBytes ? `, ${bytes(disk.freeBytes)} free` : ''}${figures.flushP99Ms === undefined ? nothing : note(`p99 of a flush: ${duration(figures.flushP99Ms)}`)}`],
    node.scrub && ['Scrub', html`${scrub(node.scrub)}${node.scrub.lastEndedMs === undefined ? nothing : note(`the last pass read ${bytes(node.scrub.lastBytes)} in ${duration(node.scrub.lastTookMs)}`)}`],
    clock && ['Clock', aheadMs === 0 ? 'agrees with the cluster' : `${duration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} the cluster`],
    security && ['TLS', html`${security.tlsMode}${note(`${plural(security.tlsConnections, 'connection')} with it, ${count(security.plainConnections)} without`)}`],
    security?.certificateExpiresMs !== undefined && ['Certificate', html`${certificate(security)}${note(`until ${moment(security.certificateExpiresMs)}`)}`],
  ];
  return facts(all.flatMap(each => (each ? [each] : [])));
}

/** @param {number} nodeId */
function settings(nodeId) {
  const part = param('name').toLowerCase();
  const isGiven = (/** @type {Api['NodeSetting']} */ {source}) => source !== 'SETTING_SOURCE_DEFAULT';
  const body = loaded(query('GET /v1/nodes/{nodeId}/config', {nodeId}, {everyMs: 15_000}), ({settings: all}) => {
    const matching = all.filter(({key}) => key.includes(part));
    return matching.length === 0 ? empty(`No setting has “${part}” in its name`) : table({
      label: 'Settings',
      rows: [...matching.filter(isGiven), ...matching.filter(each => !isGiven(each))],
      key: setting => setting.key,
      columns: [
        {title: 'Name', cell: ({key}) => html`<code>${key}</code>`},
        {title: 'Value', cell: each => html`<div class="bounded">${each.value ? html`<code>${each.value}</code>` : none}
          ${isGiven(each) && !['', 'required', 'derived', each.value].includes(each.defaultValue) ? html`<div class="note">default: ${each.defaultValue}</div>` : nothing}</div>`},
        {title: 'Source', cell: each => (isGiven(each)
          ? html`${tag(words(each.source, 'SETTING_SOURCE'), 'accent')} <span class="note nowrap" title=${each.sourceName}>${each.sourceName.split('/').at(-1)}</span>`
          : html`<span class="muted">default</span>`)},
        {title: 'Meaning', kind: 'wide', cell: ({description}) => html`<span class="muted">${withCode(description.replace(/\[([^\]]*)\]\([^)]*\)/g, '$1'))}</span>`},
      ],
    });
  });
  return panel('Settings', body, {note: 'Those that were set come first', tools: filter('Name contains', 'name')});
}

/** @param {number} nodeId */
const readmit = nodeId => actionButton({
  label: 'Readmit',
  title: `Readmit node ${nodeId}`,
  about: 'The node joins as a new member, and copies its replicas from the others. It must be running. Its old data directory is shut out for good, with any records that no other node has.',
  right: {operation: 'alter'},
  route: CHANGE,
  request: (_, requestId) => ({readmitNode: {nodeId}, requestId}),
  command: () => quorate('node readmit', [nodeId]),
  done: answer => sentence(answer.message),
}, 'primary');

/** @param {number} nodeId */
const drain = nodeId => actionButton({
  label: 'Drain',
  title: `Drain node ${nodeId}`,
  about: 'The node hands over its leaderships and keeps its replicas, so that you can stop it. It stays drained, also through restarts, until you end that here.',
  right: {operation: 'alter'},
  fields: [{name: 'undo', label: 'End the drain instead', type: 'checkbox'}],
  route: CHANGE,
  request: (value, requestId) => ({drainNode: {nodeId, undo: value('undo') !== ''}, requestId}),
  command: value => (value('undo') ? quorate('node undrain', [nodeId]) : quorate('node drain', [nodeId])),
  preview: async () => {
    const {drained, leads, canStop, findings: obstacles} = await call('GET /v1/nodes/{nodeId}/can-stop', {nodeId});
    const present = `It is ${drained ? '' : 'not '}drained now, and has ${plural(leads, 'leadership')}.`;
    return html`${notice(canStop ? 'info' : 'warn', `${present} ${canStop ? 'No quorum needs it.' : 'Do not stop it yet.'}`)}${obstacles.length > 0 ? findings(obstacles) : nothing}`;
  },
  done: answer => sentence(answer.message),
});

/** @param {number} nodeId @param {Api['NodeStatus'][]} others */
const replace = (nodeId, others) => actionButton({
  label: 'Replace',
  title: `Replace node ${nodeId}`,
  about: `The other node takes over the replicas, and node ${nodeId} then leaves the cluster for good. Add a new node first.`,
  right: {operation: 'alter'},
  danger: true,
  confirm: `node ${nodeId}`,
  fields: [{name: 'by', label: 'With', options: others.toSorted((a, b) => a.replicas - b.replicas).map(other => [String(other.nodeId), `node ${other.nodeId}, which has ${plural(other.replicas, 'replica')}`])}],
  route: CHANGE,
  request: (value, requestId) => ({replaceNode: {nodeId, byNodeId: Number(value('by'))}, requestId}),
  command: value => quorate('node replace', [nodeId], {with: value('by')}),
  done: answer => sentence(answer.message),
});

/** @param {number} nodeId */
const remove = nodeId => actionButton({
  label: 'Remove',
  title: `Remove node ${nodeId}`,
  about: 'Its replicas move to the other nodes, and it then leaves the cluster for good. Stop its process when the list no longer shows it.',
  right: {operation: 'alter'},
  danger: true,
  confirm: `node ${nodeId}`,
  route: CHANGE,
  request: (_, requestId) => ({removeNode: {nodeId}, requestId}),
  command: () => quorate('node remove', [nodeId]),
  done: answer => sentence(answer.message),
});
