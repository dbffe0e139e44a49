// The guards of the console's actions, on one node. open-cluster.test.js has those that need three.
import assert from 'node:assert/strict';
import {after, before, describe} from 'node:test';
import {setTimeout as pause} from 'node:timers/promises';
import {startCluster} from '../../tools/cluster.js';
import {assertAccessible, inSameConsole, press, see, table} from './browser.js';
import {QUICK_START} from './fixtures.js';
import {begin, carryOut, fixture, GUARDS, isChange, RECORDS, seePrice, trials, tryGuard} from './guard-trials.js';

let cluster;

before(async () => {
  cluster = await startCluster([...QUICK_START, '--nodes', '1']);
  await cluster.call('POST /v1/users', {user: 'ann'});
});

after(() => cluster?.stop());

describe('an action that can destroy something has its guard', () => {
  for (const row of trials({severalNodes: false})) {
    inSameConsole(`${row.guard}: ${row.trial}`, page => tryGuard(cluster, page, row));
  }
});

describe('a dialog that deletes records', () => {
  inSameConsole('names the queues that have not finished them', async page => {
    const name = await fixture(cluster, '');
    await cluster.call('POST /v1/queues', {queue: `${name}-jobs`, topics: [name]});
    while ((await cluster.call(`GET /v1/summaries/queues?topic=${name}`)).queues[0]?.counts?.waiting !== String(RECORDS)) {
      await pause(200);
    }

    for (const trial of ['topics/% > Delete', 'topics/%/0 > Trim > First offset to keep=7', 'topics/% > Change > Keep records for=1ms']) {
      const open = await begin(cluster, page, trial, name);
      await seePrice(open, `The queue ${name}-jobs has 10 unfinished records`);
      await press(open.dialog, 'Cancel');
      await open.dialog.waitFor({state: 'detached'});
    }
  });
});

describe('the retention of a topic', () => {
  inSameConsole('is shown with its unit, and gets longer without a question', async page => {
    const name = await fixture(cluster, '', {'retention.ms': '604800000'});
    const open = await begin(cluster, page, 'topics/% > Change', name);
    const field = open.dialog.getByLabel('Keep records for');
    assert.equal(await field.inputValue(), '7d');

    await field.fill('2 weeks');
    await carryOut(open);

    await see(table(page, 'Settings'), '14d');
  });

  inSameConsole('is shown if it is inherited, and ends when its field is emptied', async page => {
    const setDefault = age => cluster.call('POST /v1/cluster/changes', {alterSettings: {settings: {'log.retention.ms': age}}});
    await setDefault('7d');
    const name = await fixture(cluster, '').finally(() => setDefault(''));
    const open = await begin(cluster, page, 'topics/% > Change', name);
    const field = open.dialog.getByLabel('Keep records for');
    assert.equal(await field.inputValue(), '7d');

    await field.fill('');
    await carryOut(open);

    assert.deepEqual((await cluster.call(`GET /v1/topics/${name}?maxStalenessMs=0`)).topic.settings, {});
  });

  inSameConsole('is shown after its change, also by a node that lags until it is asked to catch up', async page => {
    const name = await fixture(cluster, '', {'retention.ms': '7d'});
    const stale = await cluster.call(`GET /v1/topics/${name}`);
    const open = await begin(cluster, page, 'topics/% > Change > Keep records for=9d', name);
    let lags = true;
    await page.route(url => url.pathname === `/v1/topics/${name}`, route => {
      lags &&= !route.request().url().endsWith('maxStalenessMs=0');
      return lags && !isChange(route.request()) ? route.fulfill({json: stale}) : route.fallback();
    });

    await carryOut(open);

    await see(table(page, 'Settings'), '9d');
  });

  inSameConsole('gets a warning if the policy gives it no effect', async page => {
    await carryOut(await begin(cluster, page, 'topics/%-compacted > Change > Keep records for=7d', await fixture(cluster, '%-compacted')));

    await see(page, 'retention.ms deletes nothing while');
  });

  inSameConsole('is priced when it begins to apply because the empty cleanup.policy is removed', async page => {
    const name = await fixture(cluster, '', {'cleanup.policy': 'none', 'retention.ms': '1'});

    const open = await begin(cluster, page, 'topics/% > Change > Other settings=cleanup.policy=', name);

    await GUARDS.price(open, 'A retention of 1ms may delete up to 10 of the 10 records');
  });

  inSameConsole('is refused without a unit if Enter follows the last key before the next frame', async page => {
    const open = await begin(cluster, page, 'topics/% > Change', await fixture(cluster, ''));

    await open.dialog.getByLabel('Keep records for').evaluate(field => {
      field.value = '30';
      field.dispatchEvent(new Event('input'));
      field.form.requestSubmit();
    });

    await page.evaluate(() => fetch('../v1/whoami'));
    assert.deepEqual(open.changes, []);
    await see(open.dialog, '30 has no unit');
  });

  inSameConsole('is priced anew after an edit, and can be changed although the records cannot be counted', async page => {
    const name = await fixture(cluster, '');
    const open = await begin(cluster, page, 'topics/% > Change > Keep records for=30d', name);
    await seePrice(open, 'deletes no record yet');
    await open.dialog.getByLabel(`Type ${name} to confirm`).fill(name);
    await assertAccessible(page);
    await page.route('**/offset?*', route => route.abort());

    await open.dialog.getByLabel('Keep records for').fill('30m');

    await GUARDS.price(open, 'It may be many more, since 1 partition could not be counted.');
  });
});

describe('the diagnosis of a group without members', () => {
  inSameConsole('says what deleting it costs, and has no command to copy', async page => {
    await page.goto(`${cluster.addressOfNode(1)}#/groups/${await fixture(cluster, '')}`);

    await see(page.locator('.remedy'), 'quorate group delete');

    assert.equal(await page.locator('.remedy .command').count(), 0);
    await see(page.locator('.remedy'), 'deletes its offsets for good');
  });
});
