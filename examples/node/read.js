// SPDX-License-Identifier: Apache-2.0
// Follows partition 0 of a topic. Prints each record once, with the position from which a later run goes on.
import { once } from 'node:events';
import grpc from '@grpc/grpc-js';
import { Cluster } from './cluster.js';

// A node sends a sign of life every two seconds.
const SILENCE_MS = 6000;

// Whether the record stands for a lost one. A record with any content does not, whatever its headers.
function isLost({ key, value, noValue, headers }) {
  if (key || value.length > 0 || noValue || headers.length !== 1) return false;
  return headers[0].name === 'quorate.lost' && headers[0].value.length === 0 && !headers[0].noValue;
}

async function* follow(cluster, start) {
  const request = { ...start, follow: true, plain: true, committed: true };
  request.consistency = 'CONSISTENCY_LINEARIZABLE_ANY_REPLICA';
  const headers = new grpc.Metadata();
  headers.set('quorate-forward', 'always'); // A node without a replica passes the read on.
  for (;;) {
    const stream = cluster.nodes[0].log.read(request, headers);
    let silence = setTimeout(() => stream.cancel(), SILENCE_MS);
    try {
      for await (const response of stream) {
        clearTimeout(silence);
        if (response.batches.length > 0) throw new Error('this node sends no plain records: upgrade it');
        for (const record of response.records) {
          if (isLost(record)) {
            const next = `${request.groupId}:${BigInt(record.offset) + 1n}`;
            throw new Error(`record ${record.offset} is lost; to go on after it, give the position ${next}`);
          }
          yield record;
        }
        request.offset = response.nextOffset ?? request.offset;
        silence = setTimeout(() => stream.cancel(), SILENCE_MS);
      }
    } catch (error) {
      await cluster.recover(error);
    } finally {
      clearTimeout(silence);
      stream.cancel();
    }
  }
}

try {
  const [nodes, topic, position] = process.argv.slice(2);
  if (!topic || (position && !/^\d{1,18}:\d{1,18}$/.test(position))) {
    throw new Error('usage: node read.js HOST:PORT,... TOPIC [GROUP:OFFSET]');
  }
  const cluster = new Cluster(nodes.split(','));
  const start = await cluster.partition(topic, 0);
  if (position) [start.groupId, start.offset] = position.split(':');
  for await (const { offset, value } of follow(cluster, start)) {
    const line = JSON.stringify({ position: `${start.groupId}:${BigInt(offset) + 1n}`, value: value.toString() });
    if (!process.stdout.write(`${line}\n`)) await once(process.stdout, 'drain');
  }
} catch (error) {
  console.error(error.message);
  process.exit(1);
}
