// The console beside an open transaction. It has a node of its own, because the transaction changes what other screens say.
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {after, before, describe} from 'node:test';
import {QUORATE, startCluster} from '../../tools/cluster.js';
import {assertAccessible, inBrowser, see, valueOf} from './browser.js';
import {createTopic, QUICK_START} from './fixtures.js';

const HELD = /Transaction "bench-\d+" has been open for \d+ (s|min), and holds back committed readers at offset 2\./;

let cluster;
let writer;
let ended;

before(async () => {
  cluster = await startCluster([...QUICK_START, '--nodes', '1']);
  await createTopic(cluster, 'held', [{value: 'a'}, {value: 'b'}]);
  const [{clientAddress}] = (await cluster.call('GET /v1/cluster')).nodes;
  // This transaction would commit after 1,000 s.
  writer = spawn(QUORATE, ['bench', 'held', '-b', clientAddress, '--transaction', '1000', '--rate', '1'], {stdio: ['ignore', 'ignore', 'inherit']});
  ended = once(writer, 'exit');
});

after(async () => {
  writer?.kill('SIGKILL');
  await Promise.all([ended, cluster?.stop()]);
});

describe('a transaction that holds readers back', () => {
  inBrowser('is named on the pages of its topic and its partition, until it is aborted', async page => {
    await page.goto(`${cluster.address}#/topics/held`);
    await see(page, HELD);

    await page.goto(`${cluster.address}#/topics/held/0`);
    await see(valueOf(page, 'Stable offset'), /^2/);
    await see(page, HELD);
    await assertAccessible(page);

    const {transactions: [{transactionalId}]} = await cluster.call('GET /v1/transactions');
    writer.kill('SIGKILL');
    await cluster.call(`POST /v1/transactions/${transactionalId}/abort`, {});
    await see(page, 'appends and reads are served');
    await valueOf(page, 'Stable offset').waitFor({state: 'detached'});
  });
});
