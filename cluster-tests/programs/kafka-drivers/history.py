# SPDX-License-Identifier: Apache-2.0
"""Drives librdkafka for a history of transactions. HistoryDriver describes the verbs."""
import sys

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition
from driver import OPTIONS, end_of_input, say

CALL_SECONDS = 40
CONNECTION = {
    "bootstrap.servers": OPTIONS["bootstrap"],
    "client.id": OPTIONS["name"],
    "socket.timeout.ms": OPTIONS["timeout"],
    "socket.connection.setup.timeout.ms": OPTIONS["timeout"],
    "api.version.request.timeout.ms": OPTIONS["timeout"],
    "reconnect.backoff.max.ms": 200,
    "topic.metadata.refresh.interval.ms": 1000,
}


class Writer:
    def init(self):
        self.producer = Producer(CONNECTION | {"transactional.id": OPTIONS["name"], "transaction.timeout.ms": 600_000})
        self.producer.init_transactions(CALL_SECONDS)

    def begin(self):
        self.producer.begin_transaction()

    def send(self, *records):
        for record in records:
            partition, value = record.split("=")
            self.producer.produce(OPTIONS["topic"], value, partition=int(partition))

    def flush(self):
        self.producer.flush()

    def commit(self):
        self.producer.commit_transaction(CALL_SECONDS)

    def abort(self):
        self.producer.abort_transaction(CALL_SECONDS)


def write():
    writer = Writer()
    for line in sys.stdin:
        command, *arguments = line.split()
        try:
            getattr(writer, command)(*arguments)
            say("done")
        except KafkaException as failure:
            say(failure)


def read():
    config = {"group.id": "unused", "enable.auto.commit": False, "auto.offset.reset": "error"}
    consumer = Consumer(CONNECTION | config | {"isolation.level": "read_committed"})
    partitions = range(int(OPTIONS["partitions"]))
    consumer.assign([TopicPartition(OPTIONS["topic"], partition, OFFSET_BEGINNING) for partition in partitions])
    ended = end_of_input()
    while not ended.is_set():
        if (record := consumer.poll(0.1)) is not None:
            if record.error():
                raise KafkaException(record.error())
            say(record.value())


{"write": write, "read": read}[sys.argv[1]]()
