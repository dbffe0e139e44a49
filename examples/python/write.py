# SPDX-License-Identifier: Apache-2.0
"""Appends each line of the standard input to partition 0 of a topic, exactly once and in order."""
import asyncio
import json
import secrets
import signal
import sys

import grpc
from cluster import Cluster
from quorate.v1.log_service_pb2 import AppendRequest, GetTailRequest, PlainRecords


async def write(cluster, partition, batches):
    producer_id = secrets.randbits(63) | 1
    sequence = 0
    since = (await cluster.call(lambda node: node.log.GetTail, GetTailRequest(**partition))).high_watermark
    async for values in batches:
        records = [{"value": value} for value in values]
        batch = PlainRecords(producer_id=producer_id, base_sequence=sequence, records=records)
        request = AppendRequest(**partition, records=batch, tried_since_offset=since)
        # The partition knows a batch by its producer id and sequence, so call() may send it again.
        result = (await cluster.call(lambda node: node.log.Append, request)).result
        print(json.dumps({"baseOffset": str(result.base_offset), "duplicate": result.duplicate}), flush=True)
        sequence += len(values)
        since = result.next_offset


async def batches_of_lines(stream):
    """Yields the lines that have arrived, without waiting for more."""
    rest = b""
    while chunk := await asyncio.to_thread(stream.read1, 32 << 10):
        *lines, rest = (rest + chunk).split(b"\n")
        if lines:
            yield lines
    if rest:
        yield [rest]


async def main(nodes, topic):
    cluster = Cluster(nodes.split(","))
    await write(cluster, await cluster.partition(topic, 0), batches_of_lines(sys.stdin.buffer))


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: python3 write.py HOST:PORT,... TOPIC < lines")
    signal.signal(signal.SIGINT, signal.SIG_DFL)  # Otherwise Ctrl-C waits for the next line.
    try:
        asyncio.run(main(*sys.argv[1:]))
    except grpc.RpcError as error:
        sys.exit(error.details())
