// SPDX-License-Identifier: Apache-2.0
// Appends each line of the standard input to partition 0 of a topic, exactly once and in order.
import { randomBytes } from 'node:crypto';
import { Cluster } from './cluster.js';

async function write(cluster, partition, batches) {
  const producerId = String((randomBytes(8).readBigUInt64BE() >> 1n) | 1n);
  let baseSequence = 0;
  let triedSinceOffset = (await cluster.call('log', 'getTail', partition)).highWatermark;
  for await (const values of batches) {
    const records = { producerId, baseSequence, records: values.map((value) => ({ value })) };
    // The partition knows a batch by its producer id and sequence, so call() may send it again.
    const { result } = await cluster.call('log', 'append', { ...partition, records, triedSinceOffset });
    console.log(JSON.stringify({ baseOffset: result.baseOffset, duplicate: result.duplicate }));
    baseSequence += values.length;
    triedSinceOffset = result.nextOffset;
  }
}

/** Yields the lines that have arrived, without waiting for more. Latin-1 keeps every byte as it is. */
async function* batchesOfLines(input) {
  let rest = '';
  for await (const chunk of input.setEncoding('latin1')) {
    const lines = (rest + chunk).split('\n');
    rest = lines.pop();
    while (lines.length > 0) yield lines.splice(0, 1000).map((line) => Buffer.from(line, 'latin1'));
  }
  if (rest) yield [Buffer.from(rest, 'latin1')];
}

try {
  const [nodes, topic] = process.argv.slice(2);
  if (!topic) throw new Error('usage: node write.js HOST:PORT,... TOPIC < lines');
  const cluster = new Cluster(nodes.split(','));
  await write(cluster, await cluster.partition(topic, 0), batchesOfLines(process.stdin));
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
