# SPDX-License-Identifier: Apache-2.0
"""Drives confluent-kafka, which is librdkafka."""
import os
import sys
import threading
import time

from confluent_kafka import Consumer, ConsumerGroupTopicPartitions, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewPartitions,
    NewTopic,
    OffsetSpec,
)
from driver import OPTIONS, end_of_input, main, records, say, say_once


def fail(error):
    print(error, file=sys.stderr, flush=True)
    os._exit(1)  # Callbacks run on any thread.


def on_error(error):
    """librdkafka tries again after every error, also after a refused login."""
    if error.fatal() or error.code() == KafkaError._AUTHENTICATION:
        fail(error)


def connection():
    config = {"bootstrap.servers": OPTIONS["bootstrap"], "error_cb": on_error}
    if "ca" in OPTIONS:
        config |= {"security.protocol": "SSL", "ssl.ca.location": OPTIONS["ca"]}
    if "cert" in OPTIONS:
        config |= {"ssl.certificate.location": OPTIONS["cert"], "ssl.key.location": OPTIONS["key"]}
    if "mechanism" in OPTIONS:
        config |= {"security.protocol": "SASL_SSL", "sasl.mechanism": OPTIONS["mechanism"]}
        if OPTIONS["mechanism"] == "OAUTHBEARER":
            config["oauth_cb"] = lambda _: (OPTIONS["secret"], time.time() + 3600)
        else:
            config |= {"sasl.username": OPTIONS["user"], "sasl.password": OPTIONS["secret"]}
    return config


def show(error, record):
    if error:
        fail(error)
    say(record.partition(), record.offset(), record.key(), record.value())


def produce():
    config = connection() | {"compression.type": OPTIONS.get("compression", "none")}
    config["enable.idempotence"] = OPTIONS.get("idempotent", "true")
    producer = Producer(config)

    def send():
        for key, value in records():
            producer.produce(OPTIONS["topic"], value, key, on_delivery=show)

    sender = threading.Thread(target=send, daemon=True)
    sender.start()
    while sender.is_alive():
        producer.poll(0.1)
    producer.flush()


def consume():
    config = {"group.id": OPTIONS["group"], "auto.offset.reset": "earliest"}
    config |= {"group.protocol": "consumer"} if OPTIONS.get("protocol") == "consumer" else {"heartbeat.interval.ms": 300}
    consumer = Consumer(connection() | config)
    consumer.subscribe([OPTIONS["topic"]])
    ended = end_of_input()
    while not ended.is_set():
        if (record := consumer.poll(0.1)) is not None:
            if record.error():
                raise KafkaException(record.error())
            show(None, record)
    consumer.close()


def follow():
    consumers = {}
    for isolation in "read_committed", "read_uncommitted":
        config = {"group.id": OPTIONS["group"] + isolation, "auto.offset.reset": "earliest", "isolation.level": isolation}
        consumers[isolation] = Consumer(connection() | config | {"group.protocol": OPTIONS.get("protocol", "classic")})
        consumers[isolation].subscribe(OPTIONS["topics"].split(","))
    ended = end_of_input()
    while not ended.is_set():
        for isolation, consumer in consumers.items():
            while (record := consumer.poll(0.1)) is not None:
                if record.error():
                    raise KafkaException(record.error())
                say(isolation, record.topic(), record.partition(), "has", record.offset())
            for place in consumer.position(consumer.assignment()):
                say_once(isolation, place.topic, place.partition, "at", place.offset)


class Transactor:
    def __init__(self):
        # A fatal error is the answer to a command here.
        self.producer = Producer(connection() | {"transactional.id": OPTIONS["transaction"], "error_cb": lambda _: None})
        self.producer.init_transactions()
        self.is_open = False

    def send(self, *keys):
        if not self.is_open:
            self.producer.begin_transaction()
            self.is_open = True
        results = []
        for key in keys:
            self.producer.produce(OPTIONS["topic"], "value", key, on_delivery=lambda error, _: results.append(error))
        self.producer.flush()
        if any(results):
            raise KafkaException(next(filter(None, results)))

    def commit(self):
        self.producer.commit_transaction()
        self.is_open = False

    def abort(self):
        self.producer.abort_transaction()
        self.is_open = False


def result(futures):
    [future] = futures.values()
    return future.result()


class Administrator:
    def __init__(self):
        self.admin = AdminClient(connection())

    def create(self, topic, partitions):
        result(self.admin.create_topics([NewTopic(topic, int(partitions))]))

    def grow(self, topic, partitions):
        result(self.admin.create_partitions([NewPartitions(topic, int(partitions))]))

    def partitions(self, topic):
        return len(self.admin.list_topics(topic).topics[topic].partitions)

    def end(self, topic):
        return result(self.admin.list_offsets({TopicPartition(topic, 0): OffsetSpec.latest()})).offset

    def set(self, topic, name, value):
        entry = ConfigEntry(name, value, incremental_operation=AlterConfigOpType.SET)
        result(self.admin.incremental_alter_configs([ConfigResource("topic", topic, incremental_configs=[entry])]))

    def get(self, topic, name):
        return result(self.admin.describe_configs([ConfigResource("topic", topic)]))[name].value

    def groups(self):
        return " ".join(group.group_id for group in self.admin.list_consumer_groups().result().valid)

    def committed(self, group, topic):
        asked = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, 0)])
        return result(self.admin.list_consumer_group_offsets([asked])).topic_partitions[0].offset

    def delete(self, topic):
        result(self.admin.delete_topics([topic]))


main(produce, consume, follow, Administrator, Transactor)
