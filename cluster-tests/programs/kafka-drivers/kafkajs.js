// SPDX-License-Identifier: Apache-2.0
// Drives KafkaJS.
import kafkajs from 'kafkajs';
import { acknowledged, batches, endOfInput, main, options, reportPosition, say, tls } from './driver.js';

const { CompressionTypes, ConfigResourceTypes, Kafka, Partitioners, logLevel } = kafkajs;

const kafka = new Kafka({
  brokers: options.bootstrap.split(','),
  ssl: tls,
  sasl: options.mechanism && {
    mechanism: options.mechanism.toLowerCase(),
    username: options.user,
    password: options.secret,
    oauthBearerProvider: async () => ({ value: options.secret }),
  },
  logLevel: logLevel.WARN,
  logCreator: () => (entry) => console.error(JSON.stringify(entry.log)),
});

async function produce() {
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  const compression = options.compression === 'gzip' ? CompressionTypes.GZIP : CompressionTypes.None;
  // Its retry goes by broker: it skips a new leader that has answered for another partition. So a call has one partition.
  async function send([partition, messages]) {
    const [{ baseOffset }] = await producer.send({ topic: options.topic, messages, compression });
    acknowledged(messages, partition, baseOffset);
  }
  for await (const records of batches()) await Promise.all([...Map.groupBy(records, (record) => record.partition)].map(send));
  await producer.disconnect();
}

async function consume() {
  const consumer = kafka.consumer({
    groupId: options.group,
    // It notices a rebalance, and stops, only between two fetches.
    heartbeatInterval: 300,
    maxWaitTimeInMs: 500,
    // It spends all its retries on a dead coordinator, and restarts as a new member. The group then waits for the old session.
    retry: { maxRetryTime: 1000 },
    sessionTimeout: 6000,
  });
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => reportPosition(payload.partition, Number(payload.lastOffset) + 1));
  await consumer.connect();
  await consumer.subscribe({ topic: options.topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ partition, message }) => say(partition, message.offset, message.key, message.value) });
  await endOfInput();
  await consumer.disconnect();
}

async function follower(isolation, topics, report) {
  const consumer = kafka.consumer({ groupId: options.group + isolation, readUncommitted: isolation === 'read_uncommitted', maxWaitTimeInMs: 500 });
  consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => report(payload.topic, payload.partition, 'at', Number(payload.lastOffset) + 1));
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: true });
  await consumer.run({ autoCommit: false, eachMessage: async ({ topic, partition, message }) => report(topic, partition, 'has', message.offset) });
}

async function transactor() {
  const producer = kafka.producer({ idempotent: true, transactionalId: options.transaction, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  return async () => {
    const open = await producer.transaction();
    return { send: (messages) => open.send({ topic: options.topic, messages }), commit: () => open.commit(), abort: () => open.abort() };
  };
}

async function administrator() {
  const admin = kafka.admin();
  await admin.connect();
  const type = ConfigResourceTypes.TOPIC;
  const first = (partitions) => partitions.find(({ partition }) => partition === 0);
  return {
    create: async (topic, count) => void (await admin.createTopics({ topics: [{ topic, numPartitions: Number(count) }] })),
    grow: async (topic, count) => void (await admin.createPartitions({ topicPartitions: [{ topic, count: Number(count) }] })),
    partitions: async (topic) => (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0].partitions.length,
    end: async (topic) => first(await admin.fetchTopicOffsets(topic)).high,
    async set(topic, name, value) {
      await admin.alterConfigs({ resources: [{ type, name: topic, configEntries: [{ name, value }] }] });
    },
    async get(topic, name) {
      const { resources } = await admin.describeConfigs({ resources: [{ type, name: topic, configNames: [name] }] });
      return resources[0].configEntries[0].configValue;
    },
    groups: async () => (await admin.listGroups()).groups.map(({ groupId }) => groupId).join(' '),
    committed: async (groupId, topic) => first((await admin.fetchOffsets({ groupId, topics: [topic] }))[0].partitions).offset,
    delete: async (topic) => void (await admin.deleteTopics({ topics: [topic] })),
  };
}

await main(produce, consume, follower, administrator, transactor);
