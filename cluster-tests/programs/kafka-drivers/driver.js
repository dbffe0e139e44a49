// SPDX-License-Identifier: Apache-2.0
// The part that the JavaScript drivers share. The package io.quorate.kafka.clients describes their verbs.
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { inspect } from 'node:util';

export const options = Object.fromEntries(process.argv.slice(3).map((argument) => argument.split(/=(.*)/, 2)));

// These clients report an offset for each partition, and not for each record. So the drivers choose the partitions.
const PARTITIONS = 3;

const file = (name) => options[name] && readFileSync(options[name]);
export const tls = options.ca && { ca: file('ca'), cert: file('cert'), key: file('key') };

export const say = (...words) => console.log(words.join(' '));

/** These clients commit only the offsets of records. So a reader of committed records reports where it is among its errors. */
export const reportPosition = (partition, offset) => options.isolation && console.error(`partition ${partition} is at ${offset}.`);

export const endOfInput = () => text(process.stdin);

/** Yields the records that have arrived, without waiting for more. */
export async function* batches() {
  let rest = '';
  for await (const chunk of process.stdin.setEncoding('utf8')) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop();
    if (lines.length > 0) yield lines.map((line) => line.split(' ')).map(([key, value]) => ({ key, value, partition: key % PARTITIONS }));
  }
}

/** Prints the records that a partition has acknowledged together. */
export function acknowledged(records, partition, baseOffset) {
  records
    .filter((record) => record.partition === partition)
    .forEach(({ key, value }, index) => say(partition, Number(baseOffset) + index, key, value));
}

/** `transactor` gives a function that begins a transaction with `send(records)`, `commit()` and `abort()`. */
export async function main(produce, consume, follower, administrator, transactor) {
  async function follow() {
    const positions = new Set();
    const start = (isolation) =>
      follower(isolation, options.topics.split(','), (topic, partition, verb, offset) => {
        const line = [isolation, topic, partition, verb, offset].join(' ');
        if (!positions.has(line)) say(line);
        if (verb === 'at') positions.add(line);
      });
    await Promise.all([start('read_committed'), start('read_uncommitted'), endOfInput()]);
  }

  async function transact() {
    const begin = await transactor();
    let open;
    for await (const line of createInterface({ input: process.stdin })) {
      const [command, ...keys] = line.split(' ');
      try {
        open ??= await begin();
        await open[command](keys.map((key) => ({ key, value: 'value', partition: key % PARTITIONS })));
        if (command !== 'send') open = undefined;
        say('done');
      } catch (error) {
        say('failed', inspect(error, { depth: 8 }).replaceAll('\n', ' '));
      }
    }
  }

  async function administer() {
    const admin = await administrator();
    for await (const line of createInterface({ input: process.stdin })) {
      const [command, ...args] = line.split(' ');
      say((await admin[command](...args)) ?? 'done');
    }
  }

  try {
    await { produce, consume, follow, transact, administer }[process.argv[2]]();
    process.stdout.write('', () => process.exit(0));
  } catch (error) {
    console.error(inspect(error, { depth: 8 }));
    process.exit(1);
  }
}
