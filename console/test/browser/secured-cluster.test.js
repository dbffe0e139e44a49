// The console of a node with TLS and a login. The tests share the cluster, so those that kill nodes come last.
import assert from 'node:assert/strict';
import {after, before, describe} from 'node:test';
import {startCluster} from '../../tools/cluster.js';
import {assertAccessible, follow, heading, inBrowser, inSameConsole, loaded, openBrowser, press, see, table} from './browser.js';
import {createTopic, killAllBut, markup, postFrom, QUICK_START, serveSite} from './fixtures.js';

/** Ann may read the topic orders, and nothing else. */
const ann = {user: 'ann', password: 'a long pässword'};
const root = {user: 'root', password: 'another long password'};

let cluster;
let site;

const allowRead = (principal, topic) =>
  cluster.call('POST /v1/acls', {acls: [{principal, operation: 'ACL_OPERATION_READ', resourceKind: 'RESOURCE_KIND_TOPIC', name: topic}]});

before(async () => {
  cluster = await startCluster([...QUICK_START, '--tls', '--topic', 'salaries:1']);
  await openBrowser(cluster.tlsFile('node-1.crt'));
  site = await serveSite({cert: cluster.tlsFile('node-1.crt'), key: cluster.tlsFile('node-1.key')});
  await cluster.call('POST /v1/users', ann);
  await cluster.call('POST /v1/users', {...root, administrator: true});
  await allowRead('ann', 'orders');
  await cluster.call('POST /v1/quotas', {principal: 'ann', writeBytesPerSecond: 1 << 20});
  await createTopic(cluster, 'orders', [{value: 'two chairs'}]);
});

after(() => Promise.all([site?.stop(), cluster?.stop()]));

const open = (page, path, params) => page.goto(`${cluster.addressOfNode(1)}#/${path}${params ? `?${new URLSearchParams(params)}` : ''}`);

const route = path => new URL(path, cluster.addressOfNode(1));

async function submitLogin(page, {user, password, token}) {
  if (token) {
    await press(page, 'Use a token instead');
    await page.getByLabel('Token').fill(token);
  } else {
    await page.getByLabel('User').fill(user);
    await page.getByLabel('Password').fill(password);
  }
  await press(page, 'Log in');
}

async function openAs(page, login, path, params) {
  await open(page, path, params);
  await submitLogin(page, login);
  await page.getByRole('button', {name: 'Log out'}).waitFor();
}

/** For a test that may have got the console, with this login, from the test before it. */
const goOnAs = (page, login, path, params) => (page.url() === 'about:blank' ? openAs(page, login, path, params) : open(page, path, params));

/** The browser's own view of the login, which no page has. */
async function cookieOf(page) {
  const [cookie] = await page.context().cookies();
  const [token, id] = /qrt_([^_]+)_\w+/.exec(cookie.value);
  return {...cookie, token, id};
}

/** Calls a route as a script in the console could. */
const fetchIn = (page, path, options) => page.evaluate(async ([url, given]) => {
  const response = await fetch(url, {headers: {'Quorate-Console': '1', ...(given?.body && {'Content-Type': 'application/json'})}, ...given});
  return {status: response.status, headers: [...response.headers], body: await response.text()};
}, [path, options]);

describe('the login', () => {
  inBrowser('a wrong password is refused in a form that passes axe, and the right one leads to the address that was opened', async page => {
    await open(page, 'records', {topic: 'orders'});

    await submitLogin(page, {user: 'ann', password: 'not her password'});
    await see(page.getByRole('alert'), /password/);
    assert.deepEqual(await page.context().cookies(), []);
    await assertAccessible(page);

    await submitLogin(page, ann);
    await see(table(page, 'Records'), 'two chairs');
  });

  inBrowser('when it is revoked, the records leave the page and the form returns', async page => {
    await openAs(page, ann, 'records', {topic: 'orders'});
    await see(page, 'two chairs');

    await cluster.call(`DELETE /v1/tokens/${(await cookieOf(page)).id}`);

    await see(page, 'Your login has expired or was revoked.');
    await heading(page, 'Log in to Quorate').waitFor();
    assert.doesNotMatch(await page.content(), /two chairs/);
  });

  inBrowser('it outlasts a reload, and a logout revokes its token', async page => {
    await openAs(page, ann, 'topics');
    const {id} = await cookieOf(page);
    const isValid = async () => (await cluster.call('GET /v1/tokens')).tokens.some(token => token.id === id);
    await page.reload();
    await table(page, 'Topics').waitFor();
    assert.ok(await isValid());

    await press(page, 'Log out');

    await heading(page, 'Log in to Quorate').waitFor();
    assert.deepEqual([await isValid(), await page.context().cookies()], [false, []]);
  });
});

describe('scripts can read no token', () => {
  const logins = {
    'a password': () => ann,
    'a pasted token': async () => ({token: (await cluster.call('POST /v1/tokens', {user: 'ann'})).secret}),
  };

  for (const [name, login] of Object.entries(logins)) {
    inBrowser(`after a login with ${name}, the secret is in no storage, page, answer or header of a call`, async page => {
      await openAs(page, await login(), 'topics');
      const {token, httpOnly, secure, sameSite} = await cookieOf(page);

      const [call] = await Promise.all([page.waitForRequest(/\/v1\/tokens/), open(page, 'access', {view: 'tokens'})]);
      await table(page, 'tokens').waitFor();
      const stored = await page.evaluate(async () => [document.cookie, localStorage.length, sessionStorage.length, await indexedDB.databases(), await caches.keys()]);
      const readable = JSON.stringify([
        await page.content(),
        await fetchIn(page, '/v1/whoami'),
        await fetchIn(page, '/v1/tokens?user=ann'),
        await fetchIn(page, '/v1/login', {method: 'POST'}),
      ]);

      assert.deepEqual({httpOnly, secure, sameSite}, {httpOnly: true, secure: true, sameSite: 'Strict'});
      assert.deepEqual(stored, ['', 0, 0, [], []]);
      assert.equal(await call.headerValue('Authorization'), null);
      assert.deepEqual([token, ann.password].filter(secret => readable.includes(secret)), []);
    });
  }

  inBrowser('the cookie of an ordinary user creates no other token', async page => {
    await openAs(page, ann, 'topics');

    const {status} = await fetchIn(page, '/v1/tokens', {method: 'POST', body: '{"user": "ann"}'});

    assert.equal(status, 403);
  });
});

describe('a user with one topic', () => {
  inBrowser('sees that topic alone, and reads its records', async page => {
    await openAs(page, ann, '');
    assert.equal(await table(page, 'Busiest topics').getByRole('link').textContent(), 'orders');
    await assertAccessible(page);

    await follow(page, 'Topics');
    assert.equal(await table(page, 'Topics').getByRole('cell').getByRole('link').textContent(), 'orders');
    await follow(page, 'orders');
    await follow(page, 'orders/0');
    await table(page, 'Replicas').waitFor();
    await follow(page.getByRole('main'), 'Records');

    await see(table(page, 'Records'), 'two chairs');
  });

  inSameConsole('is told which right a screen needs', async page => {
    await goOnAs(page, ann, 'groups');
    await see(page, 'No groups that you may see');

    for (const [path, right] of [['timeline', 'describe on the cluster'], ['records?topic=salaries', 'read on the topic salaries'], ['nodes', 'describe on the cluster']]) {
      await open(page, path);
      await see(page, `It needs the right ${right}.`);
    }
  });

  inSameConsole('finds the actions disabled, each with the right that it needs', async page => {
    const disabled = name => page.getByRole('button', {name, exact: true, disabled: true}).getAttribute('title');

    await goOnAs(page, ann, 'topics/orders');
    assert.equal(await disabled('Delete'), 'This needs the right delete on the topic orders.');

    await open(page, 'records', {topic: 'orders'});
    assert.equal(await disabled('Append'), 'This needs the right write on the topic orders.');
  });
});

describe('a namespace', () => {
  const ada = {user: 'ada', password: 'a third long password'};

  before(() => cluster.call('POST /v1/users', ada));

  inBrowser('is created by an administrator of the cluster, and is the first screen of its own, who may set only its defaults', async page => {
    const dialog = page.getByRole('dialog');
    await openAs(page, root, 'namespaces');
    await press(page, 'Create namespace');
    for (const [label, text] of [['Prefix', 'shop.'], ['Replicas', '7'], ['Administrators', 'ada']]) {
      await dialog.getByRole('textbox', {name: new RegExp(`^${label}`)}).fill(text);
    }
    await press(dialog, 'Create namespace');
    await heading(page, 'shop.').waitFor();
    await press(page, 'Log out');

    await openAs(page, ada, '');
    await Promise.all(['No topics yet', 'No groups yet', 'No users yet'].map(text => see(page, text)));
    await press(page, 'Change defaults');
    await dialog.getByRole('textbox', {name: 'Partitions'}).fill('2');
    await press(dialog, 'Change defaults');
    await see(page, 'Changed the defaults.');
    await press(page, 'Create topic');
    await page.keyboard.type('orders');
    await press(dialog, 'Create topic');
    await see(page, '2 partitions of 3 replicas');
    await follow(page, 'Overview');

    await see(page, 'Near its limit of replicas');
    await see(table(page, 'Topics'), 'shop.orders');
    await page.getByRole('button', {name: 'Change limits', disabled: true}).waitFor();
    await assertAccessible(page);
    assert.equal(await page.getByText('You may not see this').count(), 0);
  });
});

describe('on the screen Access, markup stays text and each view passes axe', () => {
  before(async () => {
    await cluster.call('POST /v1/users', {user: 'eve', sans: [`uri:urn:${markup('san').replaceAll(' ', '/')}`]});
    await cluster.call('POST /v1/tokens', {user: 'eve', description: markup('token')});
    await cluster.call('POST /v1/acls', {acls: [{principal: 'eve', operation: 'ACL_OPERATION_READ', resourceKind: 'RESOURCE_KIND_GROUP', name: markup('rule')}]});
  });

  const views = [
    ['the names in the certificates of users', {view: 'users'}, 'users', '<b>san</b>'],
    ['the names in rules', {view: 'rules'}, 'rules', markup('rule')],
    ['the descriptions of tokens', {view: 'tokens'}, 'tokens', markup('token')],
    ['the audit log', {view: 'audit'}, 'Audit log', '<b>rule</b>'],
  ];

  for (const [at, [name, params, list, text]] of views.entries()) {
    (at === 0 ? inBrowser : inSameConsole)(name, async page => {
      await goOnAs(page, root, 'access', params);

      await see(table(page, list), text);
      await assertAccessible(page);
    });
  }

  inSameConsole('the answer to a question about a right, above the quotas', async page => {
    await goOnAs(page, root, 'access', {view: 'quotas', user: 'eve', may: 'read', kind: 'group', on: markup('rule')});

    const answer = page.getByRole('region', {name: 'Ask about a right'}).getByRole('status');
    await see(answer, 'Yes.');
    await see(answer, '<b>rule</b>');
    await table(page, 'quotas').waitFor();
    await assertAccessible(page);
  });
});

describe('the screen Access of a team and of an auditor', () => {
  const lead = {user: 'mall.lead', password: 'the password of the lead'};
  const auditor = {user: 'inspector', password: 'the password of the auditor'};
  const buttons = async place => place.getByRole('button').allTextContents();

  before(async () => {
    await cluster.call('POST /v1/users', lead);
    await cluster.call('POST /v1/users', {...auditor, auditor: true});
    await cluster.call('POST /v1/users', {user: 'corp:role:mall'});
    await cluster.call('POST /v1/namespaces', {prefix: 'mall.', administrators: [lead.user, 'corp:role:mall']});
  });

  inBrowser("a team's administrator adds a user with a rule and a token, and sees no other team", async page => {
    const dialog = page.getByRole('dialog');
    await openAs(page, lead, 'access');
    await press(page, 'Add user');
    await dialog.getByLabel('Name').fill('mall.api');
    await press(dialog, 'Add user');
    await see(table(page, 'users'), 'mall.api');
    await see(table(page, 'users'), 'administers mall.');
    assert.deepEqual(await buttons(table(page, 'users')), ['Change', 'Set password', 'Remove']);
    assert.doesNotMatch(await table(page, 'users').textContent(), /root/);

    await follow(page, 'Rules');
    await press(page, 'Add rule');
    await dialog.getByLabel('User or role').fill('mall.api');
    await dialog.getByLabel('Name').fill('mall.Käufe*');
    await dialog.locator('[name=kind]').selectOption('group');
    await press(dialog, 'Add rule');
    await see(table(page, 'rules'), 'mall.Käufe');

    await follow(page, 'Tokens');
    await press(page, 'Create token');
    await dialog.getByLabel('User', {exact: true}).fill('mall.api');
    await press(dialog, 'Create token');
    await see(dialog, 'Copy the token now.');
  });

  inBrowser('an auditor sees all lists without a button that changes them, and the audit log in words', async page => {
    await openAs(page, auditor, 'access');
    await see(table(page, 'users').getByRole('row', {name: /corp:role:mall/}), /^role$/);
    for (const view of ['Users', 'Rules', 'Quotas']) {
      await follow(page, view);
      await table(page, view.toLowerCase()).waitFor();
      assert.deepEqual((await buttons(page.getByRole('main'))).map(label => label.trim()), ['Set password']);
    }

    await follow(page, 'Issuers');
    await see(page, 'No issuers');
    await follow(page, 'Audit log');
    await see(table(page, 'Audit log'), 'allow ann read on the topic orders');
    assert.doesNotMatch(await table(page, 'Audit log').textContent(), /ACL_OPERATION|user: "/);
  });
});

describe('another site on the same host', () => {
  inBrowser('cannot act or read with the cookie of an administrator, though the console can', async page => {
    await openAs(page, root, 'topics');
    const tab = await page.context().newPage();
    await tab.goto(site.address);
    assert.equal(await tab.evaluate(() => document.cookie), '');

    const read = tab.evaluate(url => fetch(url, {credentials: 'include'}).then(response => response.text()), String(route('/v1/topics/orders/records')));
    await assert.rejects(read, /Failed to fetch/);
    assert.deepEqual(await postFrom(tab, route('/v1/topics'), {topic: 'forged'}), {status: 403, reason: 'FORBIDDEN'});

    await assert.rejects(cluster.call('GET /v1/topics/forged'), /UNKNOWN_TOPIC/);
    assert.equal((await fetchIn(page, '/v1/topics', {method: 'POST', body: '{"topic": "forged"}'})).status, 200);
  });
});

describe('without a majority', () => {
  inBrowser('an earlier login goes on, and a new one works without a cookie; both show the outage', async page => {
    await openAs(page, root, '');
    await heading(page, 'Healthy').waitFor();

    await killAllBut(cluster, 1);

    await heading(page, 'Unavailable').waitFor();
    await page.reload();
    await heading(page, 'Unavailable').waitFor();

    await page.context().clearCookies();
    await page.reload();
    await submitLogin(page, root);
    await heading(page, 'Unavailable').waitFor();
    await see(page, 'No report from nodes 2 and 3');
    await loaded(page);
    assert.deepEqual(await page.context().cookies(), []);

    await open(page, 'topics/orders');
    await heading(page, 'Diagnosis').waitFor();
    await see(table(page, 'Partitions'), 'orders/0');
  });
});
