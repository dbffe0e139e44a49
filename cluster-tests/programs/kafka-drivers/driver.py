# SPDX-License-Identifier: Apache-2.0
"""The part that the Python drivers share. The package io.quorate.kafka.clients describes their verbs."""
import functools
import sys
import threading

OPTIONS = dict(argument.split("=", 1) for argument in sys.argv[2:])


def say(*words):
    print(*(word.decode() if isinstance(word, bytes) else word for word in words), flush=True)


def records():
    """Yields the key and value of each line of the input."""
    for line in sys.stdin.buffer:
        yield line.split()


def end_of_input():
    """Returns an event that is set when the input ends."""
    ended = threading.Event()

    def wait():
        sys.stdin.read()
        ended.set()

    threading.Thread(target=wait, daemon=True).start()
    return ended


@functools.cache
def say_once(*words):
    say(*words)


def main(produce, consume, follow, administrator, transactor=None):
    def transact():
        producer = transactor()
        for line in sys.stdin:
            command, *keys = line.split()
            try:
                getattr(producer, command)(*keys)
                say("done")
            except Exception as error:
                say("failed", error)

    def administer():
        admin = administrator()
        for line in sys.stdin:
            command, *arguments = line.split()
            answer = getattr(admin, command)(*arguments)
            say("done" if answer is None else answer)

    {"produce": produce, "consume": consume, "follow": follow, "transact": transact, "administer": administer}[sys.argv[1]]()
