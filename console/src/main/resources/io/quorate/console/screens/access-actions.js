// The changes to users, rules, tokens, quotas and the security mode.
import {quorate} from '../core/commands.js';
import {moment, plural, words} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {basic, isForeign, may, session} from '../core/session.js';
import {actionButton} from '../ui/action.js';
import {copyButton, notice} from '../ui/parts.js';

/** @typedef {import('../ui/action.js').Values} Values */
/** @typedef {import('../ui/action.js').Field} Field */

const ALTER = /** @type {const} */ ({operation: 'alter'});

/** The prefixes of the namespaces that the user administers. */
export const teams = () => session.me?.administeredNamespaces ?? [];

/** @param {string} name */
const isOfTeam = name => teams().some(prefix => name.startsWith(prefix));

/** Only a user who may alter the cluster gets these fields. @param {Field[]} fields */
const ofCluster = fields => (may(ALTER) ? fields : []);

/** Holds a field to the user's namespaces. @param {string} rest behind the prefix, at the start @returns {Partial<Field>} */
const withinTeam = rest => (may(ALTER) ? {} : {value: `${teams()[0]}${rest}`, check: name => (isOfTeam(name) ? '' : `It must begin with ${teams().join(' or ')}`)});

/** What a user can do with each kind of resource. */
export const OPERATIONS = {topic: ['write', 'read', 'describe', 'create', 'alter', 'delete'], group: ['read', 'describe', 'delete'], transaction: ['write', 'describe'], cluster: ['describe', 'alter']};

/** @param {string} word */
export const operationOf = word => /** @type {Api['Acl']['operation']} */ (`ACL_OPERATION_${word.toUpperCase()}`);

/** @param {string} word */
export const resourceOf = word => /** @type {Api['Acl']['resourceKind']} */ (`RESOURCE_KIND_${word.toUpperCase()}`);

/** @param {Api['Acl']} rule @param {'operation' | 'resource'} [only] */
export function ruleInWords({principal, deny, operation, resourceKind, name, prefix}, only) {
  const kind = words(resourceKind, 'RESOURCE_KIND');
  const parts = {
    operation: words(operation, 'ACL_OPERATION'),
    resource: kind === 'cluster' ? 'the cluster' : prefix && !name ? `every ${kind}` : html`${prefix ? `${kind}s that begin with` : `the ${kind}`} <code>${name}</code>`,
  };
  return only ? parts[only] : html`${deny ? 'deny' : 'allow'} ${principal === '*' ? 'every user' : principal} ${parts.operation} on ${parts.resource}`;
}

/** The rules differ only in their operations. @param {string} verb @param {Api['Acl']} rule @param {string[]} operations */
function ruleCommand(verb, {principal, deny, resourceKind, name, prefix}, operations) {
  const kind = words(resourceKind, 'RESOURCE_KIND');
  const resource = kind === 'cluster' ? {cluster: true} : prefix && name ? {[`${kind}-prefix`]: name} : {[kind]: prefix ? '*' : name || 'NAME'};
  return quorate(`acl ${verb}`, [principal || 'USER'], {[deny ? 'deny' : 'allow']: operations.join(','), ...resource});
}

export function addRule() {
  const operations = (/** @type {Values} */ value) => value('operations').split(/[\s,]+/).filter(Boolean);
  const rule = (/** @type {Values} */ value, operation = '') => {
    const name = value('kind') === 'cluster' ? '' : value('name');
    return {principal: value('user'), deny: value('effect') === 'deny', operation: operationOf(operation), resourceKind: resourceOf(value('kind')), name: name.replace(/\*$/, ''), prefix: name.endsWith('*')};
  };
  /** @type {[string, string][]} */
  const kinds = [['topic', 'A topic'], ['group', 'A group'], ['transaction', 'A transactional id']];
  const any = `(${OPERATIONS.topic.join('|')}|all)`;
  return actionButton({
    label: 'Add rule',
    title: 'Add a rule',
    icon: 'plus',
    fields: [
      {name: 'user', label: 'User or role', required: true, hint: may(ALTER) ? '* is every user.' : 'It may belong to another team.', half: may(ALTER)},
      ...ofCluster([{name: 'effect', label: 'Effect', options: [['allow', 'Allow'], ['deny', 'Deny']], half: true}]),
      {name: 'operations', label: 'Operations', value: 'read', required: true, pattern: `${any}(, ?${any})*`, hint: 'One or more of read, write, describe, create, alter, delete and all, with commas.'},
      {name: 'kind', label: 'On', options: may(ALTER) ? [...kinds, ['cluster', 'The cluster']] : kinds, half: true},
      {name: 'name', label: 'Name', hint: 'orders* is all that begin with orders.', half: true, ...withinTeam('*')},
    ],
    route: 'POST /v1/acls',
    request: (value, requestId) => ({acls: operations(value).map(each => rule(value, each)), requestId}),
    command: value => ruleCommand('add', rule(value), operations(value)),
    done: ({added}) => (added === 0 ? 'These rules exist already.' : `Added ${plural(added, 'rule')}.`),
  }, 'primary');
}

/** @param {Api['Acl']} rule */
export const removeRule = rule => (may(ALTER) || (isOfTeam(rule.name) && !rule.deny && rule.principal !== '*') ? actionButton({
  label: 'Remove',
  title: 'Remove a rule',
  about: html`The rule is: ${ruleInWords(rule)}.`,
  danger: true,
  route: 'POST /v1/acls/remove',
  request: (_, requestId) => ({acls: [rule], requestId}),
  command: () => ruleCommand('remove', rule, [words(rule.operation, 'ACL_OPERATION').replace(' ', '-')]),
  done: ({removed}) => (removed === 0 ? 'The rule was gone already.' : 'Removed the rule.'),
}, 'small') : nothing);

/** No option takes a password, because other users of a machine can see arguments. @param {Values} value */
const passwordFile = value => ({'new-password-file': value('password') && 'FILE'});

const OFFICES = /** @type {const} */ ({
  admin: {name: 'admin', label: 'Administrator', type: 'checkbox', hint: 'May do everything that no rule denies.'},
  auditor: {name: 'auditor', label: 'Auditor', type: 'checkbox', hint: 'Describes everything, lists users and rights, and reads the audit log.'},
});

export const addUser = () => actionButton({
  label: 'Add user',
  title: 'Add a user',
  icon: 'plus',
  fields: [
    {name: 'user', label: 'Name', required: true, hint: `Letters, digits and . _ @ -${may(ALTER) ? '; or dn:SUBJECT, ISSUER:user:NAME or ISSUER:role:NAME' : ''}`, ...withinTeam('')},
    {name: 'password', label: 'Password', type: 'password', hint: 'At least 8 characters. Without one, the user needs a token or a certificate.'},
    ...ofCluster([OFFICES.admin, OFFICES.auditor]),
  ],
  secret: value => value('password') !== '',
  route: 'POST /v1/users',
  request: (value, requestId) => ({user: value('user'), password: value('password') || undefined, administrator: value('admin') !== '', auditor: value('auditor') !== '', requestId}),
  command: value => quorate('user add', [value('user') || 'NAME'], {...passwordFile(value), 'no-password': !value('password'), admin: value('admin') !== '', auditor: value('auditor') !== ''}),
  done: (_, value) => `Added the user ${value('user')}.`,
}, 'primary');

/** @param {Api['User']} user */
export function changeUser({name: user, disabled, administrator, auditor, passwords, sans}) {
  const hasSans = may(ALTER) && !isForeign(user);
  /** Only what has changed is sent. @param {Values} value */
  const changes = value => {
    const flipped = (/** @type {string} */ name, /** @type {boolean} */ was) => ((value(name) !== '') === was ? undefined : !was);
    const given = hasSans ? value('sans').split('\n').map(line => line.trim()).filter(Boolean) : sans;
    return {
      disabled: flipped('disabled', disabled),
      administrator: flipped('admin', administrator),
      auditor: flipped('auditor', auditor),
      addSans: given.filter(san => !sans.includes(san)),
      removeSans: sans.filter(san => !given.includes(san)),
      keepPasswords: value('drop') ? 1 : undefined,
    };
  };
  /** @type {Field[]} */
  const drop = passwords > 1 ? [{name: 'drop', label: 'End the previous password', type: 'checkbox'}] : [];
  /** @type {Field} */
  const names = {name: 'sans', label: 'Names in certificates', type: 'lines', value: sans.join('\n'), hint: 'One subject alternative name in each line. It begins with uri:, dns: or email:.'};
  return actionButton({
    label: 'Change',
    title: `Change ${user}`,
    fields: [
      ...ofCluster([{...OFFICES.admin, value: administrator ? 'on' : ''}, {...OFFICES.auditor, value: auditor ? 'on' : ''}]),
      {name: 'disabled', label: 'Disabled', type: 'checkbox', value: disabled ? 'on' : '', hint: 'Its tokens, certificates and open streams stop working too.'},
      ...drop,
      ...(hasSans ? [names] : []),
    ],
    route: 'PATCH /v1/users/{user}',
    request: (value, requestId) => ({user, ...changes(value), requestId}),
    command: value => {
      const now = changes(value);
      const set = quorate('user set', [user], {admin: now.administrator, 'no-admin': now.administrator === false, auditor: now.auditor, 'no-auditor': now.auditor === false, 'add-san': now.addSans, 'remove-san': now.removeSans, 'drop-previous': now.keepPasswords === 1});
      const all = [set !== quorate('user set', [user]) && set, now.disabled !== undefined && quorate(now.disabled ? 'user disable' : 'user enable', [user])];
      return all.filter(Boolean).join(' && ') || '# Nothing is changed yet.';
    },
    done: () => `Changed the user ${user}.`,
  }, 'small');
}

/** The cookie is a token, and an ordinary user's token may give that user no other credential. @param {string} user */
function ownPassword(user) {
  /** @type {Field[]} */
  const fields = may(ALTER) || user !== session.me?.user?.name || isForeign(user) ? [] : [{name: 'own', label: 'Your present password', type: 'password', hint: 'Leave it empty if your browser has your certificate.'}];
  return {fields, authorization: fields.length > 0 ? (/** @type {Values} */ value) => value('own') && basic(user, value('own')) : undefined};
}

/** @param {string} user */
export function setPassword(user, look = '') {
  if (isForeign(user)) {
    return nothing;
  }
  const {fields, authorization} = ownPassword(user);
  return actionButton({
    label: 'Set password',
    title: `Set the password of ${user}`,
    fields: [
      ...fields,
      {name: 'password', label: 'New password', type: 'password', required: true, hint: 'At least 8 characters. Tokens stay valid.'},
      {name: 'keep', label: 'Keep the previous password valid', type: 'checkbox', hint: 'Clients can then change one by one.'},
    ],
    secret: () => true,
    route: 'POST /v1/users/{user}/password',
    request: (value, requestId) => ({user, password: value('password'), keepPrevious: value('keep') !== '', requestId}),
    authorization,
    command: value => quorate('user set', [user], {'new-password-file': 'FILE', 'keep-previous': value('keep') !== ''}),
    done: () => `Set the password of ${user}.`,
  }, look);
}

/** @param {string} user */
export const removeUser = user => actionButton({
  label: 'Remove',
  title: `Remove ${user}`,
  about: 'This deletes the user with its tokens, rules and quota, for good.',
  danger: true,
  confirm: user,
  route: 'DELETE /v1/users/{user}',
  request: (_, requestId) => ({user, requestId}),
  command: () => quorate('user remove', [user]),
  done: () => `Removed the user ${user}.`,
}, 'small');

export function createToken() {
  const me = session.me?.user?.name ?? '';
  const forOthers = may(ALTER) || teams().length > 0;
  if (isForeign(me) && !forOthers) {
    return nothing;
  }
  const {fields, authorization} = ownPassword(me);
  return actionButton({
    label: 'Create token',
    title: 'Create a token',
    icon: 'plus',
    about: 'A token has all rights of its user.',
    fields: [
      ...(forOthers ? [{name: 'user', label: 'User', value: may(ALTER) && !isForeign(me) ? me : teams()[0], required: true}] : []),
      ...fields.map(field => (forOthers ? {...field, hint: 'Only for a token of your own.'} : field)),
      {name: 'description', label: 'Purpose', half: true},
      {name: 'days', label: 'Valid for days', placeholder: '30', pattern: '[1-9]\\d{0,4}', half: true},
    ],
    secret: () => true,
    route: 'POST /v1/tokens',
    request: value => ({user: value('user') || me, description: value('description'), validForMs: value('days') ? String(Number(value('days')) * 86_400_000) : undefined}),
    authorization,
    command: value => quorate('token create', [value('user') || me || 'USER'], {'valid-for': value('days') && `${value('days')}d`, description: value('description')}),
    result: ({secret, token}) => html`
      ${notice('ok', `Copy the token now. The cluster keeps only its hash, so it cannot be shown again. It expires on ${moment(token?.expiresMs ?? 0)}.`)}
      <div class="command secret"><code>${secret}</code>${copyButton(secret, 'Copy the token')}</div>`,
  }, 'primary');
}

/** @param {Api['Token']} token */
export const revokeToken = ({id, user}) => (may(ALTER) || user === session.me?.user?.name || isOfTeam(user) ? actionButton({
  label: 'Revoke',
  title: `Revoke the token ${id}`,
  about: `Whatever logs in as ${user} with it is refused within five seconds. That may be a console, even this one.`,
  danger: true,
  route: 'DELETE /v1/tokens/{id}',
  request: (_, requestId) => ({id, requestId}),
  command: () => quorate('token revoke', [id]),
  done: ({revoked}) => (revoked ? 'Revoked the token.' : 'The token was gone already.'),
}, 'small') : nothing);

const UNITS = ['', 'KiB', 'MiB', 'GiB'];

/** The exact size in its largest unit. @param {string | undefined} size */
function sizeText(size) {
  const power = UNITS.findLastIndex((_, at) => Number(size) % 1024 ** at === 0);
  return size && `${Number(size) / 1024 ** power}${UNITS[power]}`;
}

/** @param {Api['Quota']} [quota] the one to change */
export function setQuota(quota) {
  /** @type {Field[]} */
  const limits = [
    {name: 'write-bytes', label: 'Bytes written per second', value: sizeText(quota?.writeBytesPerSecond), pattern: '\\d+([KMG]iB)?', hint: 'Such as 10MiB.'},
    {name: 'read-bytes', label: 'Bytes read per second', value: sizeText(quota?.readBytesPerSecond), pattern: '\\d+([KMG]iB)?', hint: 'Such as 50MiB.'},
    {name: 'requests', label: 'Requests per second', value: quota?.requestsPerSecond, pattern: '\\d+'},
    {name: 'connections', label: 'Connections', value: quota?.connections, pattern: '\\d+'},
  ];
  /** A limit that was emptied is sent as 0, which removes it. @param {Values} value */
  const given = value => limits.map(({name, value: was}) => value(name) || (was && '0'));
  const number = (/** @type {string | undefined} */ text) => text?.replace(/^(\d+)([KMG]iB)$/, (_, digits, unit) => String(BigInt(digits) * 1024n ** BigInt(UNITS.indexOf(unit))));
  const principal = (/** @type {Values} */ value) => quota?.principal ?? value('user');
  return actionButton({
    label: quota ? 'Change' : 'Set quota',
    title: !quota ? 'Set a quota' : quota.principal === '*' ? 'Change the default quota' : `Change the quota of ${quota.principal}`,
    icon: quota ? undefined : 'plus',
    about: 'Each node applies the limits by itself. The default applies where a user has no limit, but not to administrators.',
    right: ALTER,
    fields: [...(quota ? [] : [{name: 'user', label: 'User', required: true, hint: '* sets the default.'}]), ...limits.map(field => ({...field, placeholder: quota ? 'none' : 'as it is', half: true}))],
    route: 'POST /v1/quotas',
    request: (value, requestId) => {
      const [writeBytesPerSecond, readBytesPerSecond, requestsPerSecond, connections] = given(value).map(number);
      return {principal: principal(value), writeBytesPerSecond, readBytesPerSecond, requestsPerSecond, connections, requestId};
    },
    command: value => quorate('quota set', [principal(value) || 'USER'], Object.fromEntries(given(value).map((text, at) => [limits[at]?.name, text]))),
    done: () => 'Set the quota.',
  }, quota ? 'small' : 'primary');
}

/** @param {Api['WhoAmIResponse']['mode']} present */
export function setMode(present) {
  /** @type {[string, string][]} */
  const modes = [['SECURITY_MODE_OBSERVE', 'Observe: allow all, and record what would be refused'], ['SECURITY_MODE_ON', 'On: demand a login and a right'], ['SECURITY_MODE_OFF', 'Off: allow all']];
  return actionButton({
    label: 'Change the mode',
    title: 'Change the security mode',
    about: 'Unless security is on, whoever reaches a node can read and delete everything. To switch it on, you must be logged in as an administrator.',
    right: ALTER,
    confirm: 'security',
    fields: [{name: 'mode', label: 'New mode', options: modes.filter(([mode]) => mode !== present)}],
    route: 'POST /v1/security',
    request: (value, requestId) => ({mode: /** @type {typeof present} */ (value('mode')), requestId}),
    command: value => quorate(`security ${{SECURITY_MODE_ON: 'enable', SECURITY_MODE_OFF: 'disable'}[value('mode')] ?? 'observe'}`),
    done: () => 'Changed the mode. All nodes follow within five seconds.',
  });
}
