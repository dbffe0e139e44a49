// The list of nodes, and the changes that concern all of them.
import {call} from '../core/api.js';
import {quorate} from '../core/commands.js';
import {bytes, count, plural, sentence} from '../core/format.js';
import {html, nothing, vars} from '../core/html.js';
import {clusterStatus} from '../core/live.js';
import {link} from '../core/router.js';
import {actionButton} from '../ui/action.js';
import {nodeState, silence} from '../ui/health.js';
import {heading, nodeLink, none, notice, panel, tag} from '../ui/parts.js';
import {loaded, needs} from '../ui/states.js';
import {table} from '../ui/table.js';
import {certificate, CHANGE, nodeScreen, scrub} from './node.js';
import {since} from './overview.js';

const PREVIEW_ROWS = 8;

/** @param {string[]} rest */
export function nodes([id]) {
  if (id !== undefined) {
    return nodeScreen(id);
  }
  const body = needs({operation: 'describe'}, () => loaded(clusterStatus(), cluster => html`${nodeTable(cluster)}${foot(cluster)}`));
  return html`${heading('Nodes', {actions: html`${rebalance()}${add()}`})}${panel('All nodes', body)}`;
}

/** @param {Api['ClusterStatus']} cluster */
function nodeTable({nodes: all, metadataLeaderId, metadataVoterIds}) {
  const rows = all.filter(node => node.standing !== 'NODE_STANDING_REMOVED');
  const most = Math.max(1, ...rows.map(node => node.replicas));
  const share = (/** @type {number} */ value) => html`${count(value)}<i class="share" ${vars({share: value / most})}></i>`;
  return table({
    label: 'Nodes',
    rows,
    key: node => node.nodeId,
    columns: [
      {title: 'Node', cell: node => html`<div class="row">${nodeLink(node.nodeId)}${node.nodeId === metadataLeaderId ? tag('registry', 'accent') : nothing}${metadataVoterIds.includes(node.nodeId) ? tag('voter') : nothing}</div><div class="note">${node.clientAddress || node.peerAddress}</div>`},
      {title: 'State', cell: node => html`${nodeState(node)}<div class="note">${since(node)}</div>`},
      {title: 'Leads', kind: 'number', cell: node => share(node.leads)},
      {title: 'Replicas', kind: 'number', cell: node => share(node.replicas)},
      {title: 'Stored', kind: 'number', cell: ({figures, disk}) => html`${figures ? bytes(figures.storedBytes) : none}<div class="note">${disk?.freeBytes ? `${bytes(disk.freeBytes)} free` : ''}</div>`},
      {title: 'Release', cell: node => html`${node.version || none}<div class="note mono">${node.commit}</div>`},
      {title: 'Certificate', cell: node => certificate(node.security)},
      {title: 'Scrub', cell: node => scrub(node.scrub)},
    ],
  });
}

/** @param {Api['ClusterStatus']} cluster */
function foot({nodes: all, featureLevel, partitions, coverage}) {
  const moving = partitions?.moving ?? 0;
  return html`
    <footer class="pager">
      <span>${plural(all.filter(node => node.standing !== 'NODE_STANDING_REMOVED').length, 'node')}, at feature level ${featureLevel}</span>
      ${moving > 0 ? html`<a href=${link(['topics'], {view: 'partitions'})}>${plural(moving, 'partition')} moving</a>` : nothing}
      <div>${silence(coverage)}</div>
    </footer>`;
}

const add = () => actionButton({
  label: 'Add node',
  title: 'Add a node',
  icon: 'plus',
  about: html`This allows a node to join. Then start it on an empty directory, with all nodes in
    <code>cluster.nodes</code>. Then rebalance.`,
  right: {operation: 'alter'},
  fields: [
    {name: 'id', label: 'Id', required: true, pattern: '\\d+', hint: '1 to 65,535.', half: true},
    {name: 'address', label: 'Address for peers', required: true, placeholder: 'log-4.example:7500', half: true},
  ],
  route: CHANGE,
  request: (value, requestId) => ({addNode: {nodeId: Number(value('id')), peerAddress: value('address')}, requestId}),
  command: value => quorate('node add', [`${value('id') || 'ID'}=${value('address') || 'HOST:PORT'}`]),
  done: answer => sentence(answer.message),
}, 'primary');

const rebalance = () => actionButton({
  label: 'Rebalance',
  title: 'Rebalance the cluster',
  about: 'This spreads replicas and preferred leaders evenly. A few moves run at a time, and all partitions serve meanwhile.',
  right: {operation: 'alter'},
  route: CHANGE,
  request: () => ({rebalance: {}}),
  command: () => quorate('rebalance'),
  preview: async () => plan((await call(CHANGE, {rebalance: {dryRun: true}})).moves),
  done: answer => sentence(answer.message),
});

/** @param {Api['PlannedMove'][]} moves */
function plan(moves) {
  if (moves.length === 0) {
    return notice('ok', 'Nothing would move.');
  }
  const copied = moves.reduce((sum, {from, to}) => sum + to.filter(id => !from.includes(id)).length, 0);
  return html`
    ${notice('info', `This changes ${plural(moves.length, 'partition')}, and copies ${plural(copied, 'replica')}. The first node is preferred as leader.`)}
    <div class="panel">
      ${table({
        label: 'Planned moves',
        rows: moves.slice(0, PREVIEW_ROWS),
        key: move => move,
        columns: [
          {title: 'Partition', kind: 'wide', cell: move => `${move.topic}/${move.partition}`},
          {title: 'From nodes', cell: move => move.from.join(', ')},
          {title: 'To nodes', cell: move => move.to.join(', ')},
        ],
      })}
      ${moves.length > PREVIEW_ROWS ? html`<div class="pager"><span>and ${count(moves.length - PREVIEW_ROWS)} more</span></div>` : nothing}
    </div>`;
}
