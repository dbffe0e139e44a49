// Single sign-on in Chromium. SingleSignOnTest starts Keycloak and two nodes, and passes their addresses. Tokens last a few seconds.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {connect, createServer} from 'node:net';
import {launchBrowser} from '../tools/browser.js';

const [first, second, tokenUrl] = process.argv.slice(2);
const TAIL = '#/records?topic=shop.orders&from=tail';

// A load balancer that passes TLS through.
let node = first;
const sockets = new Set();
const balancer = createServer(client => {
  const [host, port] = node.split(':');
  const server = connect(Number(port), host);
  for (const [from, to] of [[client, server], [server, client]]) {
    sockets.add(from.on('error', () => to.destroy()));
    from.pipe(to);
  }
}).listen(0, '127.0.0.1');
await once(balancer, 'listening');
const home = `https://127.0.0.1:${balancer.address().port}/console/`;

function changeNode() {
  node = node === first ? second : first;
  sockets.forEach(socket => socket.destroy());
}

const browser = await launchBrowser();
const profile = await browser.newContext({ignoreHTTPSErrors: true});
profile.setDefaultTimeout(90_000);
const page = await profile.newPage();
const errors = [];
page.on('pageerror', error => errors.push(error.stack));
const logins = [];
profile.on('response', response => response.url().includes('/v1/login/') && logins.push(`${new Date().toISOString()} ${response.status()} ${response.url()}`));

const see = (text, tab = page) => tab.getByText(text).filter({visible: true}).first().waitFor();
const cookies = async () => Object.fromEntries((await profile.cookies()).filter(({name}) => name.startsWith('__Host-quorate')).map(cookie => [cookie.name, cookie]));
const api = (path, token, data) => profile.request.fetch(new URL(`/v1/${path}`, home).href, {method: data ? 'POST' : 'GET', data, headers: {Authorization: `Bearer ${token}`}});

async function signOn(user) {
  await page.getByRole('button', {name: 'Log in with corp'}).click();
  await page.locator('#kc-login').waitFor();
  // Keycloak offers the account of its own session.
  if (await page.locator('#reset-login').count() > 0) {
    await page.locator('#reset-login').click();
  }
  await page.locator('#username').fill(user);
  await page.locator('#password').fill(`${user}-password`);
  changeNode();
  await page.locator('#kc-login').click();
}

async function refusesForeignCode() {
  await page.goto(`${home}?state=other&code=stolen`);
  await see('This login was not begun here');
  await see('Cluster shop-log');
  assert.equal(page.url(), home);
}

async function returnsToItsScreenAndHidesTheTokens() {
  await page.goto(`${home}${TAIL}`);
  await signOn('ada');
  await see('corp:user:ada');
  assert.ok(page.url().startsWith(`${home}${TAIL}`), page.url());
  const kept = Object.values(await cookies());
  assert.deepEqual(kept.map(({httpOnly, secure, sameSite}) => [httpOnly, secure, sameSite]), [[true, true, 'Strict'], [true, true, 'Strict']]);
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([document.cookie, localStorage, sessionStorage])), /eyJ|verifier/);
}

async function outlivesItsTokenInTwoTabs() {
  const other = await profile.newPage();
  await other.goto(`${home}${TAIL}`);
  await see('corp:user:ada', other);
  const token = (await cookies())['__Host-quorate'].value;
  // No renewal may be under way: its refresh token would be lost with the answer.
  await page.exposeFunction('changeNode', changeNode);
  await page.evaluate(() => navigator.locks.request('quorate.renewal', () => window.changeNode()));
  while ((await api('whoami', token)).ok()) {
    await page.waitForResponse(/whoami|renewal/);
  }
  const billing = await profile.request.post(tokenUrl, {form: {grant_type: 'client_credentials', client_id: 'billing', client_secret: 'billing-secret'}});
  const append = await api('topics/shop.orders/records', (await billing.json()).access_token, {records: [{value: 'after the expiry'}]});
  assert.equal(append.status(), 200);
  await Promise.all([page, other].map(tab => see('after the expiry', tab)));
  await other.close();
}

async function revokesAtTheLogout() {
  const renewal = (await cookies())['__Host-quorate-renewal'].value;
  await page.getByRole('button', {name: 'Log out'}).click();
  await see('Log in with corp');
  assert.deepEqual(await cookies(), {});
  const form = {grant_type: 'refresh_token', client_id: 'quorate-login', refresh_token: renewal.replace('corp.', '')};
  assert.match(await (await profile.request.post(tokenUrl, {form})).text(), /invalid_grant.*(session|Session)/);
}

async function explainsMissingRole() {
  await signOn('eve');
  await see('The issuer has let you in, but the cluster has not');
  assert.deepEqual(await cookies(), {});
}

try {
  await refusesForeignCode();
  await returnsToItsScreenAndHidesTheTokens();
  await outlivesItsTokenInTwoTabs();
  await revokesAtTheLogout();
  await explainsMissingRole();
  assert.deepEqual(errors, []);
} catch (failure) {
  console.error(`${logins.join('\n')}\n${page.url()} shows:\n${await page.locator('body').ariaSnapshot()}`);
  throw failure;
} finally {
  await browser.close();
  balancer.close();
  sockets.forEach(socket => socket.destroy());
}
