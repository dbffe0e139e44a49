// The buttons for single sign-on, and the form for a password or a token. The secret goes to the node, which answers with a cookie that no script can read.
import {Refusal} from '../core/api.js';
import {redraw} from '../core/draw.js';
import {sentence} from '../core/format.js';
import {html, nothing} from '../core/html.js';
import {query} from '../core/query.js';
import {basic, logIn, session} from '../core/session.js';
import {beginSignOn} from '../core/sign-on.js';
import {notice} from './parts.js';

const state = {withToken: false, sending: false, error: ''};

/** @param {Partial<typeof state>} changes */
function change(changes) {
  Object.assign(state, changes);
  redraw();
}

/** @param {SubmitEvent & {target: HTMLFormElement}} event */
async function submit(event) {
  event.preventDefault();
  const form = new FormData(event.target);
  const value = (/** @type {string} */ name) => String(form.get(name));
  change({sending: true, error: ''});
  try {
    await logIn(state.withToken ? `Bearer ${value('token').trim()}` : basic(value('user'), value('password')));
    change({sending: false});
  } catch (failure) {
    change({sending: false, error: sentence(Refusal.of(failure).message)});
  }
}

/** @param {Api['LoginIssuer']} issuer */
const signOn = issuer => (issuer.endpoints?.authorization
  ? html`<button class="primary" @click=${() => beginSignOn(issuer, session.askAgain).catch(failure => change({error: String(failure)}))}>Log in with ${issuer.name}</button>`
  : notice('warn', `The issuer ${issuer.name} cannot be used yet, because the cluster has not reached it.`));

/** @param {boolean} alone whether the page offers no single sign-on */
const form = alone => html`
  <form class="stack" @submit=${submit}>
    ${state.withToken
      ? html`<label class="field"><span>Token</span><input name="token" type="password" autocomplete="off" placeholder="qrt_…" pattern="\\s*[!-~]+\\s*" required /></label>`
      : html`
        <label class="field"><span>User</span><input name="user" autocomplete="username" autocapitalize="off" spellcheck="false" required autofocus /></label>
        <label class="field"><span>Password</span><input name="password" type="password" autocomplete="current-password" required /></label>`}
    <div role="alert">${state.error ? notice('bad', state.error) : nothing}</div>
    <button class=${alone ? 'primary' : ''} ?disabled=${state.sending}>Log in</button>
    <button type="button" class="plain" @click=${() => change({withToken: !state.withToken, error: ''})}>
      ${state.withToken ? 'Use a password instead' : 'Use a token instead'}
    </button>
  </form>`;

export function login() {
  const {clusterId, issuers = []} = query('GET /v1/login-issuers', {}).data ?? {};
  return html`
    <main class="login">
      <div class="panel stack">
        <img src="icon.svg" alt="" width="36" height="36" />
        <h1>Log in to Quorate</h1>
        <p class="muted">${clusterId ? html`Cluster <b>${clusterId}</b>` : nothing}</p>
        ${session.notice ? notice('warn', session.notice) : nothing}
        ${location.protocol === 'https:'
          ? html`${issuers.map(signOn)}${issuers.length > 0 ? html`<p class="or muted">or</p>` : nothing}${form(issuers.length === 0)}`
          : notice('warn', 'This cluster needs a login, and a login needs TLS. Open this address with https://.')}
      </div>
    </main>`;
}
