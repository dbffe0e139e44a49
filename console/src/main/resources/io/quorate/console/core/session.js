// Who the user is, and what the user may do. The node decides both; the page only asks.
import {call, connection, Refusal} from './api.js';
import {redraw} from './draw.js';
import {sentence} from './format.js';
import {forget, query} from './query.js';
import {endingSignOn, finishSignOn} from './sign-on.js';

const ASK_EVERY_MS = 5_000;

/** @typedef {{operation: 'read' | 'write' | 'create' | 'delete' | 'alter' | 'describe', topic?: string, group?: string}} Right */

export const session = {
  /** @type {'unknown' | 'needs-login' | 'open'} */
  state: 'unknown',
  /** @type {Api['WhoAmIResponse'] | undefined} */
  me: undefined,
  /** A sentence about the login that the user should read. */
  notice: '',
  /** After a logout or a refusal, the next single sign-on may be meant for another account. */
  askAgain: false,
};

connection.onUnauthenticated = () => {
  if (session.state !== 'needs-login') {
    end(session.me ? 'Your login has expired or was revoked.' : session.notice);
  }
};

/** @param {string} notice */
function end(notice) {
  connection.authorization = '';
  Object.assign(session, {state: 'needs-login', me: undefined, notice});
  forget();
  redraw();
}

/** Completes a single sign-on that has led here, and then keeps the session. */
export async function startSession() {
  try {
    if (await finishSignOn()) {
      await call('GET /v1/whoami', {}).catch(async refusal => {
        if (refusal.status === 401) {
          await endingSignOn(() => call('DELETE /v1/login', {}).catch(() => undefined));
          throw new Refusal(401, {message: `the issuer has let you in, but the cluster has not: ${refusal.message}`});
        }
      });
    }
  } catch (failure) {
    Object.assign(session, {state: 'unknown', notice: sentence(Refusal.of(failure).message), askAgain: true});
    await identify();
  }
  await keepSession();
}

/** Learns who the user is, now and then. This notices a revoked login on a screen that asks for nothing else. */
async function keepSession() {
  if (session.state === 'unknown' || (session.state === 'open' && !document.hidden)) {
    await (connection.authorization ? logIn(connection.authorization).catch(() => identify()) : identify());
  }
  setTimeout(keepSession, ASK_EVERY_MS);
}

async function identify() {
  const before = session.me;
  try {
    session.me = await call('GET /v1/whoami', {});
    if (before && rightsOf(before) !== rightsOf(session.me)) {
      forget();
    }
    session.state = 'open';
  } catch (failure) {
    // During an outage the screens say what is wrong.
    session.state = Refusal.of(failure).status === 401 ? 'needs-login' : 'open';
  }
  redraw();
}

/** @param {Api['WhoAmIResponse']} me */
const rightsOf = me => JSON.stringify([me.user?.name, me.user?.administrator, me.auditor, me.administeredNamespaces, me.mode, me.roles, me.acls]);

/** Throws a Refusal if the login is wrong. @param {string} authorization the value of the header */
export async function logIn(authorization) {
  const answer = await endingSignOn(() => call('POST /v1/login', {}, {headers: {Authorization: authorization}}));
  connection.authorization = answer.cookie ? '' : authorization;
  session.notice = answer.message ?? '';
  await identify();
}

/** A user such as dn:CN=shop or corp:user:ada has neither passwords nor tokens of the cluster. @param {string} user */
export const isForeign = user => user.includes(':');

/** @param {string} user @param {string} password */
export const basic = (user, password) =>
  `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}`;

export async function logOut() {
  session.askAgain = true;
  try {
    const {message} = await endingSignOn(() => call('DELETE /v1/login', {}));
    end(message ? `You are logged out here, but your issuer was not told: ${message}.` : '');
  } catch (failure) {
    const error = Refusal.of(failure);
    if (error.status === 0) {
      // Only a node can remove the cookie.
      throw error;
    }
    end(error.status === 401 ? '' : `You are logged out here, but your token is still valid: ${error.message}.`);
  }
  // A user with a client certificate stays logged in.
  await identify();
}

/** Such as `alter on the topic orders`. @param {Right} right */
export const nameOfRight = ({operation, topic, group}) =>
  `${operation} on ${topic !== undefined ? `the topic ${topic}` : group !== undefined ? `the group ${group}` : 'the cluster'}`;

/**
 * Whether the user has a right: undefined until the node has answered. Call it while the page is drawn.
 *
 * @param {Right} right
 */
export function may({operation, topic, group}) {
  if (session.me?.mode !== 'SECURITY_MODE_ON') {
    return true;
  }
  const kind = topic !== undefined ? 'TOPIC' : group !== undefined ? 'GROUP' : 'CLUSTER';
  const request = {
    operation: /** @type {Api['Acl']['operation']} */ (`ACL_OPERATION_${operation.toUpperCase()}`),
    resourceKind: /** @type {const} */ (`RESOURCE_KIND_${kind}`),
    name: topic ?? group,
  };
  // A change of the user's rules drops all answers. Without an answer, the call itself decides.
  const check = query('GET /v1/acls/check', request, {everyMs: Infinity});
  return check.error ? true : check.data?.allowed;
}
