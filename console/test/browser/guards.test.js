// Tries the guards of the console's actions, as the table of guards lists them.
import assert from 'node:assert/strict';
import {after, before, describe} from 'node:test';
import {setTimeout as pause} from 'node:timers/promises';
import {startCluster} from '../../tools/cluster.js';
import {rows} from '../guards.js';
import {assertAccessible, inSameConsole, press, see, table} from './browser.js';
import {QUICK_START} from './fixtures.js';

const RECORDS = 10;

let cluster;
let topics = 0;

before(async () => {
  cluster = await startCluster(QUICK_START);
  await cluster.call('POST /v1/users', {user: 'ann'});
});

after(() => cluster?.stop());

/** Makes the topic and the group of a trial, and waits until the summaries know the records. */
async function fixture(trial, settings = {}) {
  const name = `t${++topics}`;
  const [kind = ''] = /(?<=%)-compact(ed)?/.exec(trial) ?? [];
  const topic = name + kind;
  const special = {
    '-compact': {'cleanup.policy': 'compact', 'retention.ms': '1'},
    '-compacted': {'cleanup.policy': 'compact', compaction: 'on', 'min.compaction.lag.ms': '30d'},
  };
  await cluster.call('POST /v1/topics', {topic, partitions: 1, settings: special[kind] ?? settings});
  const records = Array.from({length: RECORDS}, () => ({value: 'x'.repeat(10 << 10)}));
  await cluster.call(`POST /v1/topics/${topic}/partitions/0/records`, {records});
  await cluster.call(`POST /v1/groups/${name}/offsets`, {offsets: [{topic, partition: 0, offset: 4}]});
  const isKnown = ({partitions: [log]}) => log?.highWatermark === String(RECORDS) && Number(log.bytes) > RECORDS * (10 << 10);
  while (!isKnown(await cluster.call(`GET /v1/summaries/partitions?topic=${topic}`))) {
    await pause(200);
  }
  return name;
}

const isChange = request => request.method() !== 'GET' && !request.postData()?.includes('"dryRun":true');

/** Opens the dialog of a trial, and fills it. `changes` collects the requests that change something. */
async function begin(page, trial, name) {
  const [screen, button, ...fields] = trial.replaceAll('%', name).split(' > ');
  const changes = [];
  await page.route('**/v1/**', route => {
    if (isChange(route.request())) {
      changes.push(route.request().url());
    }
    return route.continue();
  });
  await page.goto(`${cluster.addressOfNode(1)}#/${screen}`);
  await press(page, button);
  const dialog = page.getByRole('dialog');
  for (const [, label, text] of fields.map(field => /(.*?)=(.*)/.exec(field))) {
    await dialog.getByRole('textbox', {name: new RegExp(`^${label}`)}).fill(text);
  }
  return {dialog, changes, hasFields: fields.length > 0, submit: dialog.locator('button.primary')};
}

/** Presses the button although it is off, as Enter does. */
async function assertBlocked({submit, changes}) {
  await submit.and(submit.page().locator('[aria-disabled=true]')).click({force: true});
  await submit.page().evaluate(() => fetch('../v1/whoami'));
  assert.deepEqual(changes, []);
}

async function carryOut({dialog, submit, changes}) {
  await submit.click();
  await dialog.waitFor({state: 'detached'});
  assert.equal(changes.length, 1);
}

async function seePrice({dialog, hasFields, changes}, words) {
  if (hasFields) {
    await dialog.getByRole('button', {name: 'Preview'}).waitFor();
    assert.equal(await dialog.locator('.command').count(), 0);
    await press(dialog, 'Preview');
  }
  await see(dialog, words);
  await dialog.locator('.command').waitFor();
  assert.deepEqual(changes, []);
}

const GUARDS = {
  async price(open, words) {
    await seePrice(open, words);
    await assertBlocked(open);
    const [, name] = /Type (.+) to confirm/.exec(await open.dialog.innerText());
    await open.dialog.getByLabel(`Type ${name} to confirm`).fill(name);
    await carryOut(open);
  },
  async preview(open, words) {
    await seePrice(open, words);
    await carryOut(open);
  },
  async name(open, words) {
    await assertBlocked(open);
    await open.dialog.getByLabel(`Type ${words} to confirm`).fill(words);
    await open.submit.click({trial: true});
  },
  async unit(open, words) {
    await see(open.dialog, words);
    await assertBlocked(open);
    assert.equal(await open.dialog.locator('.command').count(), 0);
  },
};

describe('an action that can destroy something has its guard', () => {
  for (const {guard, trial, words} of rows('action').filter(row => row.trial)) {
    inSameConsole(`${guard}: ${trial}`, async page => {
      const name = trial.includes('%') ? await fixture(trial) : '';

      await GUARDS[guard](await begin(page, trial, name), words);
    });
  }
});

describe('a dialog that deletes records', () => {
  inSameConsole('names the queues that have not finished them', async page => {
    const name = await fixture('');
    await cluster.call('POST /v1/queues', {queue: `${name}-jobs`, topics: [name]});
    while ((await cluster.call(`GET /v1/summaries/queues?topic=${name}`)).queues[0]?.counts?.waiting !== String(RECORDS)) {
      await pause(200);
    }

    for (const trial of ['topics/% > Delete', 'topics/%/0 > Trim > First offset to keep=7', 'topics/% > Change > Keep records for=1ms']) {
      const open = await begin(page, trial, name);
      await seePrice(open, `The queue ${name}-jobs has 10 unfinished records`);
      await press(open.dialog, 'Cancel');
      await open.dialog.waitFor({state: 'detached'});
    }
  });
});

describe('the retention of a topic', () => {
  inSameConsole('is shown with its unit, and gets longer without a question', async page => {
    const name = await fixture('', {'retention.ms': '604800000'});
    const open = await begin(page, 'topics/% > Change', name);
    const field = open.dialog.getByLabel('Keep records for');
    assert.equal(await field.inputValue(), '7d');

    await field.fill('2 weeks');
    await carryOut(open);

    await see(table(page, 'Settings'), '14d');
  });

  inSameConsole('is shown if it is inherited, and ends when its field is emptied', async page => {
    const setDefault = age => cluster.call('POST /v1/cluster/changes', {alterSettings: {settings: {'log.retention.ms': age}}});
    await setDefault('7d');
    const name = await fixture('').finally(() => setDefault(''));
    const open = await begin(page, 'topics/% > Change', name);
    const field = open.dialog.getByLabel('Keep records for');
    assert.equal(await field.inputValue(), '7d');

    await field.fill('');
    await carryOut(open);

    assert.deepEqual((await cluster.call(`GET /v1/topics/${name}?maxStalenessMs=0`)).topic.settings, {});
  });

  inSameConsole('is shown after its change, also by a node that lags until it is asked to catch up', async page => {
    const name = await fixture('', {'retention.ms': '7d'});
    const stale = await cluster.call(`GET /v1/topics/${name}`);
    const open = await begin(page, 'topics/% > Change > Keep records for=9d', name);
    let lags = true;
    await page.route(url => url.pathname === `/v1/topics/${name}`, route => {
      lags &&= !route.request().url().endsWith('maxStalenessMs=0');
      return lags && !isChange(route.request()) ? route.fulfill({json: stale}) : route.fallback();
    });

    await carryOut(open);

    await see(table(page, 'Settings'), '9d');
  });

  inSameConsole('gets a warning if the policy gives it no effect', async page => {
    await carryOut(await begin(page, 'topics/%-compacted > Change > Keep records for=7d', await fixture('%-compacted')));

    await see(page, 'retention.ms deletes nothing while');
  });

  inSameConsole('is priced when it begins to apply because the empty cleanup.policy is removed', async page => {
    const name = await fixture('', {'cleanup.policy': 'none', 'retention.ms': '1'});

    const open = await begin(page, 'topics/% > Change > Other settings=cleanup.policy=', name);

    await GUARDS.price(open, 'A retention of 1ms may delete up to 10 of the 10 records');
  });

  inSameConsole('is refused without a unit if Enter follows the last key before the next frame', async page => {
    const open = await begin(page, 'topics/% > Change', await fixture(''));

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
    const name = await fixture('');
    const open = await begin(page, 'topics/% > Change > Keep records for=30d', name);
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
    await page.goto(`${cluster.addressOfNode(1)}#/groups/${await fixture('')}`);

    await see(page.locator('.remedy'), 'quorate group delete');

    assert.equal(await page.locator('.remedy .command').count(), 0);
    await see(page.locator('.remedy'), 'deletes its offsets for good');
  });
});
