# SPDX-License-Identifier: Apache-2.0
"""Drives kafka-python, which Debian calls python3-kafka."""
import logging
from types import SimpleNamespace

from driver import OPTIONS, end_of_input, main, records, say, say_once
from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, TopicPartition
from kafka.admin import ConfigResource, ConfigResourceType, NewPartitions, NewTopic


def connection():
    config = {"bootstrap_servers": OPTIONS["bootstrap"].split(",")}
    if "ca" in OPTIONS:
        config.update(security_protocol="SSL", ssl_cafile=OPTIONS["ca"])
        config.update(ssl_certfile=OPTIONS.get("cert"), ssl_keyfile=OPTIONS.get("key"))
    if "mechanism" in OPTIONS:
        config.update(security_protocol="SASL_SSL", sasl_mechanism=OPTIONS["mechanism"])
        config.update(sasl_plain_username=OPTIONS["user"], sasl_plain_password=OPTIONS["secret"])
        config.update(sasl_oauth_token_provider=SimpleNamespace(token=lambda: OPTIONS["secret"]))
    return config


def produce():
    codec = OPTIONS.get("compression", "none")
    # By default it does not retry at all. It is not idempotent, so retries keep the order only with one request at a time.
    producer = KafkaProducer(
        **connection(),
        compression_type=None if codec == "none" else codec,
        retries=100,
        max_in_flight_requests_per_connection=1,
    )

    def acknowledged(key, value, place):
        say(place.partition, place.offset, key, value)

    sent = [producer.send(OPTIONS["topic"], value, key).add_callback(acknowledged, key, value) for key, value in records()]
    for record in sent:
        record.get()
    producer.close()


def consume():
    consumer = KafkaConsumer(
        OPTIONS["topic"], **connection(), group_id=OPTIONS["group"], auto_offset_reset="earliest", heartbeat_interval_ms=300
    )
    ended = end_of_input()
    while not ended.is_set():
        for batch in consumer.poll(100).values():
            for record in batch:
                say(record.partition, record.offset, record.key, record.value)
    consumer.close()


def follow():
    # By default it gives up if its first answer takes 2 s, and all other clients start at the same time.
    consumer = KafkaConsumer(
        *OPTIONS["topics"].split(","), **connection(), auto_offset_reset="earliest", api_version_auto_timeout_ms=30000
    )
    ended = end_of_input()
    while not ended.is_set():
        for place, batch in consumer.poll(200).items():
            for record in batch:
                # It knows no transactions, and delivers each commit marker as a record, also those of Kafka.
                if record.key != b"\0\0\0\1":
                    say("read_uncommitted", *place, "has", record.offset)
        for place in consumer.assignment():
            say_once("read_uncommitted", *place, "at", consumer.position(place))


class Administrator:
    def __init__(self):
        self.admin = KafkaAdminClient(**connection())

    def create(self, topic, partitions):
        self.admin.create_topics([NewTopic(topic, int(partitions), 3)])

    def grow(self, topic, partitions):
        self.admin.create_partitions({topic: NewPartitions(int(partitions))})

    def partitions(self, topic):
        return len(self.admin.describe_topics([topic])[0]["partitions"])

    def end(self, topic):
        first = TopicPartition(topic, 0)
        return KafkaConsumer(**connection()).end_offsets([first])[first]

    def set(self, topic, name, value):
        self.admin.alter_configs([ConfigResource(ConfigResourceType.TOPIC, topic, {name: value})])

    def get(self, topic, name):
        [answer] = self.admin.describe_configs([ConfigResource(ConfigResourceType.TOPIC, topic)])
        return next(entry[1] for entry in answer.resources[0][4] if entry[0] == name)

    def groups(self):
        return " ".join(name for name, _ in self.admin.list_consumer_groups())

    def committed(self, group, topic):
        return self.admin.list_consumer_group_offsets(group)[TopicPartition(topic, 0)].offset

    def delete(self, topic):
        self.admin.delete_topics([topic])


logging.basicConfig(level=logging.WARNING)
main(produce, consume, follow, Administrator)
