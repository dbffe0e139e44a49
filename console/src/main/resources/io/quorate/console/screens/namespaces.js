// The list of namespaces, and the screen of one: what a team has, and how near it is to its limits.
import {quorate} from '../core/commands.js';
import {bytes, count, plural} from '../core/format.js';
import {html, nothing, vars} from '../core/html.js';
import {mayInspect} from '../core/live.js';
import {query} from '../core/query.js';
import {address, go, link, param} from '../core/router.js';
import {isForeign, may, session} from '../core/session.js';
import {limit, problemOfLimit, SIZE, written} from '../core/units.js';
import {actionButton} from '../ui/action.js';
import {silence} from '../ui/health.js';
import {icon} from '../ui/icons.js';
import {facts, filter, heading, none, notice, panel, status, tag} from '../ui/parts.js';
import {empty, loaded} from '../ui/states.js';
import {paged, pager, table} from '../ui/table.js';
import {someGroups} from './group-excerpt.js';
import {givenSettings, OTHER_SETTINGS, RETENTION_FIELDS, settingValue, withUnit} from './topic.js';
import {createTopic, topicTable} from './topics.js';

/** @typedef {keyof Api['NamespaceAmounts']} Amount */
/** @typedef {import('../ui/action.js').Values} Values */

const TOPIC_ROWS = 10;
/** The share of a limit at which the cluster warns too. */
const NEAR = 0.8;
const CLUSTER = /** @type {const} */ ({operation: 'alter'});

/** @type {[Amount, string][]} */
const AMOUNTS = [
  ['replicas', 'Replicas'], ['storedBytes', 'Stored bytes'], ['groups', 'Groups'], ['offsets', 'Offsets'],
  ['transactionalIds', 'Transactional ids'], ['users', 'Users'], ['tokens', 'Tokens'], ['rules', 'Rules'],
  ['queues', 'Queues'], ['queueRows', 'Queue rows'],
];

const administered = () => session.me?.administeredNamespaces ?? [];

/** Others get the screen only by its address, where it says which right they lack. */
export const hasNamespaces = () => session.me?.auditor || administered().length > 0 || may(CLUSTER) || address().path[0] === 'namespaces';

/** The first screen of a team's administrator, who may not see the cluster's. Undefined for all others. */
export function home() {
  const own = administered();
  return own.length > 0 && mayInspect() === false ? namespaces(own.length === 1 ? own : []) : undefined;
}

/** @param {string[]} rest */
export function namespaces([prefix]) {
  if (prefix !== undefined) {
    return namespaceScreen(prefix);
  }
  const body = loaded(query('GET /v1/namespaces', {}), ({namespaces: all}) => {
    const matching = all.filter(each => each.prefix.toLowerCase().includes(param('name').toLowerCase()));
    return matching.length > 0 ? paged(matching, 'namespace', namespaceTable) : all.length > 0 ? empty(`No namespace has “${param('name')}” in its prefix`)
      : empty('No namespaces yet', 'A namespace gives the names of one team their limits, defaults and administrators. Create the first:', quorate('namespace create', ['shop.'], {'max-replicas': 90}));
  });
  return html`${heading('Namespaces', {actions: create()})}${panel('All namespaces', body, {tools: filter('Prefix contains', 'name')})}`;
}

/** @param {Amount} amount @param {string} value */
const shown = (amount, value) => (amount === 'storedBytes' ? bytes(value) : count(value));

/** How much of a limit is used; 0 without one. @param {Api['Namespace']} namespace @param {Amount} amount */
const shareOf = ({usage, limits}, amount) => (limits?.[amount] ? Number(usage?.[amount] ?? 0) / Number(limits[amount]) : 0);

/** @param {number} share */
const toneOf = share => (share >= 1 ? 'bad' : share >= NEAR ? 'warn' : 'accent');

/** @param {Api['Namespace']} namespace */
function state(namespace) {
  const [amount, label] = AMOUNTS.reduce((worst, each) => (shareOf(namespace, each[0]) > shareOf(namespace, worst[0]) ? each : worst));
  const share = shareOf(namespace, amount);
  return namespace.full ? status('bad', 'Full') : share >= 1 ? status('bad', `At its limit of ${label.toLowerCase()}`)
    : share >= NEAR ? status('warn', `Near its limit of ${label.toLowerCase()}`) : Object.keys(namespace.limits ?? {}).length > 0 ? status('ok', 'Within its limits') : status('idle', 'No limits');
}

/** @param {Api['Namespace'][]} rows */
const namespaceTable = rows => table({
  label: 'Namespaces',
  rows,
  key: each => each.prefix,
  columns: [
    {title: 'Namespace', cell: ({prefix}) => html`<a class="name" href=${link(['namespaces', prefix])}>${prefix}</a>`},
    {title: 'State', look: 'beside', cell: state},
    {title: 'Topics', kind: 'number', cell: each => count(each.topics)},
    ...AMOUNTS.slice(0, 3).map(([amount, title]) => ({title, kind: /** @type {const} */ ('number'), cell: (/** @type {Api['Namespace']} */ {usage, limits}) =>
      html`${usage?.[amount] ? shown(amount, usage[amount]) : none}${limits?.[amount] ? html`<span class="muted"> of ${shown(amount, limits[amount])}</span>` : nothing}`})),
    {title: 'Administrators', look: 'minor', cell: ({administrators}) => (administrators.length > 0 ? html`<div class="bounded">${administrators.join(', ')}</div>` : none)},
  ],
});

/** @param {string} prefix */
function namespaceScreen(prefix) {
  const source = query('GET /v1/namespaces/{prefix}', {prefix});
  const namespace = source.data?.namespace;
  if (!namespace) {
    return html`${heading(prefix)}<div class="panel">${loaded(source, () => '')}</div>`;
  }
  const {administrators} = namespace;
  return html`
    ${heading(prefix, {about: html`${state(namespace)}<span>The names that begin with ${prefix}</span>`, actions: html`${createTopic(prefix)}${remove(prefix)}`})}
    ${namespace.full ? notice('bad', 'Its topics store more than the limit, so they take no appends. Delete records, or ask an administrator of the cluster for a higher limit.') : nothing}
    ${panel('Usage', loaded(source, () => usageOf(namespace)), {tools: changeLimits(namespace)})}
    ${topicsOf(prefix)}
    ${someGroups('Groups', {prefix}, empty('No groups yet', `A group whose name begins with ${prefix} will appear here.`))}
    <div class="split even">
      ${usersOf(prefix)}
      <div class="stack">
        ${panel('Defaults of new topics', defaultsOf(namespace), {tools: changeDefaults(namespace)})}
        ${panel('Administrators', html`<div class="padded row">${administrators.length > 0 ? administrators.map(name => html`<span class="tag accent name">${name}</span>`)
          : html`<span class="muted">Only those of the cluster.</span>`}</div>`, {tools: changeAdministrators(namespace)})}
      </div>
    </div>`;
}

/** @param {Api['Namespace']} namespace */
const usageOf = namespace => html`
  <dl class="figures usage">
    ${AMOUNTS.map(([amount, label]) => {
      const [used, most, share] = [namespace.usage?.[amount], namespace.limits?.[amount], shareOf(namespace, amount)];
      const tone = toneOf(share);
      return html`
        <div class=${tone}>
          <dt>${label}</dt>
          <dd class="value ${tone}">${used ? shown(amount, used) : none}${most ? html`<small>of ${shown(amount, most)}</small>` : nothing}${tone === 'accent' ? nothing : icon(tone)}</dd>
          ${most ? html`<dd class="meter" ${vars({share: Math.min(1, share)})}><span class="unseen">${Math.floor(100 * share)} %</span></dd>` : html`<dd class="note">no limit</dd>`}
        </div>`;
    })}
  </dl>`;

/** @param {string} prefix */
function topicsOf(prefix) {
  const source = query('GET /v1/summaries/topics', {prefix, sort: 'LIST_ORDER_BYTES', limit: TOPIC_ROWS, cursor: param('cursor')}, {slot: `topics ${prefix}`});
  return panel('Topics', loaded(source, ({topics, total, nextCursor}) => (total === 0 ? empty('No topics yet', 'Create the first:', quorate('topic create', [`${prefix}orders`]))
    : html`${topicTable(topics)}${total > TOPIC_ROWS ? pager(`${plural(total, 'topic')}, the largest first`, nextCursor) : nothing}`)),
  {note: silence(source.data?.coverage), tools: html`<a class="button small" href=${link(['topics'], {prefix})}>${icon('search')}Search them</a>`});
}

/** @param {string} prefix */
const usersOf = prefix => panel('Users', loaded(query('GET /v1/users', {}), ({users}) => {
  const rows = users.filter(({name}) => name.startsWith(prefix) && !isForeign(name));
  return rows.length === 0 ? empty('No users yet', `Applications log in as users such as ${prefix}api.`) : html`
    <ul class="padded row">${rows.map(({name, disabled}) => html`<li>${tag(disabled ? `${name} (disabled)` : name)}</li>`)}</ul>`;
}), {tools: html`<a class="button small" href=${link(['access'], {view: 'users', name: prefix})}>${icon('access')}Manage</a>`});

/** @param {Api['Namespace']} namespace */
function defaultsOf({defaults: {partitions, replicationFactor, settings = {}} = {settings: {}}}) {
  const inherited = html`<span class="muted">as in the cluster</span>`;
  return facts([
    ['Partitions', partitions ?? inherited],
    ['Replicas', replicationFactor ?? inherited],
    ...Object.entries(settings).map(/** @returns {[string, View]} */ ([name, value]) => [name, settingValue(name, value)]),
  ]);
}

/** @param {Amount} amount @param {string} [value] */
const typedAmount = (amount, value) => (!value ? '' : amount === 'storedBytes' ? written(SIZE, value) : value);

/** 0 for no limit. @param {Amount} amount @param {string} text */
const readAmount = (amount, text) => (amount === 'storedBytes' ? limit(SIZE, text.trim()) : /^\d*$/.test(text.trim()) ? BigInt(text) : undefined);

/** @param {Partial<Api['Namespace']>} namespace @returns {import('../ui/action.js').Field[]} */
const limitFields = ({limits, usage}) => AMOUNTS.map(([amount, label]) => ({
  name: amount, label, value: typedAmount(amount, limits?.[amount]), placeholder: 'no limit', half: true,
  hint: {replicas: 'Partitions times their replicas.', storedBytes: 'On all disks, such as 100GiB.'}[/** @type {string} */ (amount)],
  check: text => (amount === 'storedBytes' ? problemOfLimit(SIZE, text.trim()) : readAmount(amount, text) === undefined ? 'Write a whole number.' : ''),
  warn(text) {
    const [most, used = '0'] = [readAmount(amount, text), usage?.[amount]];
    return most && most < BigInt(used) ? `It has ${shown(amount, used)}. Nothing is deleted, but ${amount === 'storedBytes' ? 'appends stop' : 'it gets no more'}.` : '';
  },
}));

/** The limits that the fields change. @param {Values} value @param {Api['NamespaceAmounts']} present */
const givenLimits = (value, present = {}) => AMOUNTS.map(([amount]) => /** @type {const} */ ([amount, String(readAmount(amount, value(amount)) ?? 0)]))
  .filter(([amount, most]) => most !== (present[amount] ?? '0'));

/** @param {ReturnType<typeof givenLimits>} limits */
const limitFlags = limits => Object.fromEntries(limits.map(([amount, most]) =>
  [`max-${amount.replace(/[A-Z]/g, letter => `-${letter.toLowerCase()}`)}`, most === '0' ? '0' : typedAmount(amount, most)]));

/** @type {import('../ui/action.js').Field} */
const ADMINISTRATORS = {name: 'administrators', label: 'Administrators', type: 'lines', placeholder: 'ada\ncorp:role:shop', hint: 'A user or role in each line. They must exist.'};

/** @param {Values} value */
const givenAdministrators = value => value('administrators').split('\n').map(name => name.trim()).filter(Boolean);

const create = () => actionButton({
  label: 'Create namespace',
  title: 'Create a namespace',
  icon: 'plus',
  right: CLUSTER,
  fields: [
    {name: 'prefix', label: 'Prefix', required: true, placeholder: 'shop.', pattern: '.+[._\\-]', hint: 'It ends with a dot, hyphen or underscore, and covers the names that exist too.'},
    ...limitFields({}),
    ADMINISTRATORS,
  ],
  route: 'POST /v1/namespaces',
  request: (value, requestId) => ({prefix: value('prefix'), limits: Object.fromEntries(givenLimits(value)), administrators: givenAdministrators(value), requestId}),
  command: value => quorate('namespace create', [value('prefix') || 'PREFIX'], {...limitFlags(givenLimits(value)), administrator: givenAdministrators(value)}),
  done: (_, value) => {
    go(link(['namespaces', value('prefix')]));
    return `Created the namespace ${value('prefix')}`;
  },
}, 'primary');

/** @param {Api['Namespace']} namespace */
const changeLimits = ({prefix, limits, usage}) => actionButton({
  label: 'Change limits',
  title: `Change the limits of ${prefix}`,
  right: CLUSTER,
  fields: limitFields({limits, usage}),
  route: 'PATCH /v1/namespaces/{prefix}',
  request: (value, requestId) => ({prefix, limits: Object.fromEntries(givenLimits(value, limits)), requestId}),
  command: value => quorate('namespace alter', [prefix], limitFlags(givenLimits(value, limits))),
  done: () => 'Changed the limits.',
}, 'small');

/** @param {Api['Namespace']} namespace */
function changeDefaults({prefix, defaults}) {
  const present = defaults?.settings ?? {};
  /** Only what has changed is sent, and 0 removes a default. @param {string} text @param {number} was */
  const changed = (text, was = 0) => (Number(text) === was ? undefined : Number(text));
  const numbers = (/** @type {Values} */ value) => [changed(value('partitions'), defaults?.partitions), changed(value('replicas'), defaults?.replicationFactor)];
  const placeholder = 'as in the cluster';
  return actionButton({
    label: 'Change defaults',
    title: `Change the defaults of ${prefix}`,
    about: 'A new topic gets these where its creator names none. Existing topics stay as they are.',
    right: administered().includes(prefix) ? undefined : CLUSTER,
    fields: [
      {name: 'partitions', label: 'Partitions', value: String(defaults?.partitions ?? ''), placeholder, pattern: '\\d+', half: true},
      {name: 'replicas', label: 'Replicas', value: String(defaults?.replicationFactor ?? ''), placeholder, pattern: '\\d+', half: true},
      ...RETENTION_FIELDS.map(field => ({...field, placeholder, value: withUnit(field.name, present[field.name])})),
      OTHER_SETTINGS,
    ],
    route: 'PATCH /v1/namespaces/{prefix}',
    request: (value, requestId) => ({prefix, defaults: {partitions: numbers(value)[0], replicationFactor: numbers(value)[1], settings: Object.fromEntries(givenSettings(value, present))}, requestId}),
    command: value => quorate('namespace alter', [prefix], {
      'default-partitions': numbers(value)[0], 'default-replicas': numbers(value)[1], default: givenSettings(value, present).map(setting => setting.join('=')),
    }),
    done: () => 'Changed the defaults.',
  }, 'small');
}

/** @param {Api['Namespace']} namespace */
function changeAdministrators({prefix, administrators}) {
  const added = (/** @type {Values} */ value) => givenAdministrators(value).filter(name => !administrators.includes(name));
  const removed = (/** @type {Values} */ value) => administrators.filter(name => !givenAdministrators(value).includes(name));
  return actionButton({
    label: 'Change administrators',
    title: `Change the administrators of ${prefix}`,
    about: 'They have every right inside the namespace, and manage its users and rules. A name that you remove loses that.',
    right: CLUSTER,
    fields: [{...ADMINISTRATORS, value: administrators.join('\n')}],
    route: 'PATCH /v1/namespaces/{prefix}',
    request: (value, requestId) => ({prefix, addAdministrators: added(value), removeAdministrators: removed(value), requestId}),
    command: value => quorate('namespace alter', [prefix], {administrator: added(value), 'remove-administrator': removed(value)}),
    done: () => 'Changed the administrators.',
  }, 'small');
}

/** @param {string} prefix */
const remove = prefix => actionButton({
  label: 'Delete',
  title: `Delete the namespace ${prefix}`,
  about: 'This ends its limits, its defaults and the rights of its administrators. Its topics, groups, users and rules stay.',
  right: CLUSTER,
  danger: true,
  confirm: prefix,
  route: 'DELETE /v1/namespaces/{prefix}',
  request: (_, requestId) => ({prefix, requestId}),
  command: () => quorate('namespace delete', [prefix]),
  done: () => {
    go(link(['namespaces']));
    return `Deleted the namespace ${prefix}`;
  },
});
