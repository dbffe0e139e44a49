// SPDX-License-Identifier: Apache-2.0
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { checkServerIdentity } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';

const protos = loadSync(['quorate/v1/log_service.proto', 'quorate/v1/topic_service.proto'], {
  includeDirs: [fileURLToPath(new URL('../../proto/src/main/protobuf', import.meta.url))],
  longs: String, // A number cannot hold 64 bits.
  defaults: true,
});
const { LogService, TopicService } = grpc.loadPackageDefinition(protos).quorate.v1;

const CHANNEL = { 'grpc.max_reconnect_backoff_ms': 1000, 'grpc.max_receive_message_length': 32 << 20 };
// gRPC reports a broken connection or a silent node with one of these codes.
const NO_ANSWER = ['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'CANCELLED', 'INTERNAL', 'UNKNOWN'];

/** Either variable switches TLS on, so a token never travels in plain text. */
function credentialsOf(host, { QUORATE_CA_FILE: caFile, QUORATE_TOKEN: token }) {
  if (!caFile && !token) return grpc.credentials.createInsecure();
  const login = new grpc.Metadata();
  if (token) login.set('authorization', `Bearer ${token.trim()}`);
  const verify = { checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate) };
  const tls = grpc.credentials.createSsl(caFile ? readFileSync(caFile) : null, null, null, verify);
  return tls.compose(grpc.credentials.createFromMetadataGenerator((_, done) => done(null, login)));
}

/** Talks to one node until that node fails, and then to the next. Any node finds the leader. */
export class Cluster {
  constructor(addresses) {
    this.nodes = addresses.map((address) => {
      const host = address.replace(/:\d+$/, '').replace(/^\[|]$/g, '');
      const credentials = credentialsOf(host, process.env);
      // grpc-js would send an IP address as TLS's server name, which Node.js refuses. The certificate must still have the address.
      const channel = isIP(host) ? { ...CHANNEL, 'grpc.ssl_target_name_override': 'node.invalid' } : CHANNEL;
      return { log: new LogService(address, credentials, channel), topics: new TopicService(address, credentials, channel) };
    });
  }

  /** Sends the same request until it is answered, for a minute at most. */
  async call(service, method, request) {
    const giveUp = performance.now() + 60_000;
    for (;;) {
      const stub = this.nodes[0][service];
      try {
        return await promisify(stub[method]).call(stub, request, { deadline: Date.now() + 10_000 });
      } catch (error) {
        if (performance.now() > giveUp) throw error;
        await this.recover(error);
      }
    }
  }

  /** Waits and turns to the next node. Throws the error if another attempt cannot help. */
  async recover(error) {
    const trailer = (name) => error.metadata?.get(name)[0];
    const retryable = trailer('quorate-retryable');
    if (retryable ? retryable !== 'true' : !NO_ANSWER.includes(grpc.status[error.code])) throw error;
    console.error(`retrying: ${error.details}`);
    this.nodes.push(this.nodes.shift());
    await sleep(Number(trailer('quorate-retry-ms') ?? 100));
  }

  /** Names a partition. The group id keeps requests away from a later topic with the same name. */
  async partition(topic, partition) {
    const described = await this.call('topics', 'describeTopic', { topic });
    return { topic, partition, groupId: described.topic.partitions[partition].groupId };
  }
}
