// SPDX-License-Identifier: Apache-2.0
// Drives @platformatic/kafka.
import { once } from 'node:events';
import {
  Admin,
  ConfigResourceTypes,
  Consumer,
  FetchIsolationLevels,
  IncrementalAlterConfigOperationTypes,
  ListOffsetTimestamps,
  Producer,
  stringSerializers,
} from '@platformatic/kafka';
import { acknowledged, batches, endOfInput, main, options, reportPosition, say, tls } from './driver.js';

const connection = {
  clientId: 'platformatic',
  bootstrapBrokers: options.bootstrap.split(','),
  ...(tls && { tls }),
  ...(options.mechanism && {
    sasl: { mechanism: options.mechanism, username: options.user, password: options.secret, token: options.secret },
  }),
};

async function produce() {
  const producer = new Producer({
    ...connection,
    serializers: stringSerializers,
    idempotent: true,
    compression: options.compression ?? 'none',
  });
  for await (const records of batches()) {
    const { offsets } = await producer.send({ messages: records.map((record) => ({ ...record, topic: options.topic })) });
    offsets.forEach(({ partition, offset }) => acknowledged(records, partition, offset));
  }
  await producer.close();
}

async function consume() {
  const consumer = new Consumer({ ...connection, groupId: options.group, heartbeatInterval: 300, maxWaitTime: 500 });
  const ended = endOfInput().then(() => false);
  let stream;
  let broken;
  do {
    stream = await consumer.consume({ topics: [options.topic], mode: 'committed', fallbackMode: 'earliest' });
    stream.on('data', ({ partition, offset, key, value }) => say(partition, offset, key, value));
    stream.on('fetch', () => stream.offsetsToFetch.forEach((offset, key) => reportPosition(key.split(':').at(-1), offset)));
    // A stream fails if one of its partitions gets another leader while the old one lives. The application opens a new one.
    broken = await Promise.race([ended, once(stream, 'error')]);
    if (broken) console.error(broken[0].message);
  } while (broken);
  // Closing waits for a commit that is under way, but not for the next one.
  while (stream.offsetsToCommit.size > 0) await once(stream, 'autocommit');
  // A consumer that is closing repeats no request, so it would fail if its coordinator has just moved.
  await stream.close();
  await consumer.leaveGroup();
  await consumer.close();
}

async function follower(isolation, topics, report) {
  const isolationLevel = FetchIsolationLevels[isolation.toUpperCase()];
  const consumer = new Consumer({ ...connection, groupId: options.group + isolation, isolationLevel, maxWaitTime: 500, connectTimeout: 30000 });
  const stream = await consumer.consume({ topics, mode: 'earliest', autocommit: false });
  stream.on('data', ({ topic, partition, offset }) => report(topic, partition, 'has', offset));
  stream.on('fetch', () => stream.offsetsToFetch.forEach((offset, key) => report(...key.split(':'), 'at', offset)));
}

function transactor() {
  // Its timeout for requests, 5 s by default, is that of transactions too.
  const producer = new Producer({ ...connection, serializers: stringSerializers, idempotent: true, transactionalId: options.transaction, timeout: 60000 });
  return async () => {
    const open = await producer.beginTransaction();
    return {
      send: (records) => open.send({ messages: records.map((record) => ({ ...record, topic: options.topic })) }),
      commit: () => open.commit(),
      abort: () => open.abort(),
    };
  };
}

function administrator() {
  const admin = new Admin(connection);
  const resourceType = ConfigResourceTypes.TOPIC;
  return {
    create: async (topic, count) => void (await admin.createTopics({ topics: [topic], partitions: Number(count), replicas: 3 })),
    grow: (name, count) => admin.createPartitions({ topics: [{ name, count: Number(count) }] }),
    partitions: async (topic) => (await admin.metadata({ topics: [topic], forceUpdate: true })).topics.get(topic).partitionsCount,
    async end(name) {
      const partitions = [{ partitionIndex: 0, timestamp: ListOffsetTimestamps.LATEST }];
      return (await admin.listOffsets({ topics: [{ name, partitions }] }))[0].partitions[0].offset;
    },
    set(resourceName, name, value) {
      const configs = [{ name, value, configOperation: IncrementalAlterConfigOperationTypes.SET }];
      return admin.incrementalAlterConfigs({ resources: [{ resourceType, resourceName, configs }] });
    },
    async get(resourceName, name) {
      const [topic] = await admin.describeConfigs({ resources: [{ resourceType, resourceName, configurationKeys: [name] }] });
      return topic.configs[0].value;
    },
    groups: async () => [...(await admin.listGroups({ types: ['classic', 'consumer'] })).keys()].join(' '),
    async committed(groupId, name) {
      const [group] = await admin.listConsumerGroupOffsets({ groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }] });
      return group.topics[0].partitions[0].committedOffset;
    },
    delete: (topic) => admin.deleteTopics({ topics: [topic] }),
  };
}

await main(produce, consume, follower, administrator, transactor);
