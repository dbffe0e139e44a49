// The console of one node, with records in Avro, Protobuf and JSON Schema, and with an open transaction, which changes what other
// screens say. A stand-in is the node's schema registry. SCREENSHOTS names a folder for pictures.
import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {after, before, describe} from 'node:test';
import {QUORATE, startCluster} from '../../tools/cluster.js';
import {assertAccessible, inBrowser, press, see, table, valueOf} from './browser.js';
import {createTopic, markup, QUICK_START} from './fixtures.js';

/** The first whole number that JavaScript rounds. */
const BIG = '9007199254740993';
const avro = (/** @type {object[]} */ ...fields) => ({schema: JSON.stringify({type: 'record', name: 'R', fields})});

/** By their ids, from 1. */
const SCHEMAS = [
  avro({name: 'shop', type: 'string'}),
  avro({name: 'id', type: 'long'}, {name: 'total', type: {type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2}}, {name: 'weight', type: 'float'}),
  {schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message Order { int64 id = 1; Line line = 2; message Line { string item = 1; } }'},
  {schemaType: 'JSON', schema: '{}'},
];

/** Each format, the bytes of a value, and a part of its JSON. */
const VALUES = [
  ['Avro', '0000000002 8280808080808020 0404ce 0000c07f', '"total": "12.30",\n  "weight": "NaN"'],
  ['Protobuf', '0000000003 00 088180808080808010 1205 0a03746561', '"item": "tea"'],
  ['JSON Schema', `0000000004 ${Buffer.from(`{"id":${BIG},"total":1.10,"note":${JSON.stringify(markup('note'))}}`).toString('hex')}`, '"total": 1.10'],
];

const base64 = (/** @type {string} */ hex) => Buffer.from(hex.replaceAll(' ', ''), 'hex').toString('base64');

const registry = createServer((request, response) => {
  const schema = SCHEMAS[Number(request.url.split('/').at(-1)) - 1];
  response.writeHead(schema ? 200 : 404).end(JSON.stringify(schema ?? {}));
});
let cluster;

before(async () => {
  await once(registry.listen(0, '127.0.0.1'), 'listening');
  cluster = await startCluster([...QUICK_START, '--nodes', '1', '--topic', 'orders:1', '--set', `schemas.registry=http://127.0.0.1:${registry.address().port}`]);
  const values = [...VALUES.map(([, hex]) => hex), '0000000063 ff'];
  await cluster.call('POST /v1/topics/orders/records', {records: values.map(hex => ({keyBase64: base64('0000000001 084f736c6f'), valueBase64: base64(hex)}))});
});

after(async () => {
  await cluster?.stop();
  registry.close().closeAllConnections();
});

describe('records with schemas', () => {
  inBrowser('are JSON with exact numbers, whose fields can be columns, and one without a known schema keeps its bytes', async page => {
    const picture = (/** @type {string} */ name) => process.env.SCREENSHOTS && page.screenshot({path: `${process.env.SCREENSHOTS}/schemas-${name}.png`});
    await page.goto(`${cluster.address}#/records?topic=orders`);
    await see(table(page, 'Records'), 'not decoded');

    await press(page, 'Columns');
    await press(page, '.id');
    await press(page, 'key.shop');

    await see(table(page, 'Records'), /^Oslo$/);
    assert.equal(await table(page, 'Records').getByText(BIG, {exact: true}).count(), VALUES.length);
    await picture('columns');
    const value = page.getByRole('group', {name: 'Value', exact: true});
    for (const [offset, [format, , part]] of VALUES.entries()) {
      await page.goto(`${cluster.address}#/records?topic=orders&record=0-${offset}`);
      await see(valueOf(page, 'Value schema'), `${format}, id ${offset + 2}`);
      const json = await value.textContent();
      assert.ok(json.includes(BIG) && json.includes(part), json);
      await picture(format.replace(' ', '-'));
    }
    await page.goto(`${cluster.address}#/records?topic=orders&record=0-0&as=hex`);
    await see(value, '00 00 00 00 02 82');
    await page.goto(`${cluster.address}#/records?topic=orders&record=0-3`);
    await see(valueOf(page, 'Value schema'), 'has no schema 99');
    await see(value, '00 00 00 00 63 ff');
    await picture('unknown');
  });
});

describe('a transaction that holds readers back', () => {
  const HELD = /Transaction "bench-\d+" has been open for \d+ (s|min), and holds back committed readers at offset 2\./;

  let writer;
  let ended;

  before(async () => {
    await createTopic(cluster, 'held', [{value: 'a'}, {value: 'b'}]);
    const [{clientAddress}] = (await cluster.call('GET /v1/cluster')).nodes;
    // This transaction would commit after 1,000 s.
    writer = spawn(QUORATE, ['bench', 'held', '-b', clientAddress, '--transaction', '1000', '--rate', '1'], {stdio: ['ignore', 'ignore', 'inherit']});
    ended = once(writer, 'exit');
  });

  after(async () => {
    writer?.kill('SIGKILL');
    await ended;
  });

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
