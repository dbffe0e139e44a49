# SPDX-License-Identifier: Apache-2.0
"""Follows partition 0 of a topic. Prints each record once, with the position from which a later run goes on."""
import asyncio
import json
import re
import sys

import grpc
from cluster import Cluster
from quorate.v1.log_service_pb2 import ReadRequest

# A node sends a sign of life every two seconds.
SILENCE_SECONDS = 6


class RecordLost(Exception):
    """The record is damaged on all replicas, and an operator has accepted that."""


def is_lost(record):
    """Whether the record stands for a lost one. A record with any content does not, whatever its headers."""
    headers = [(header.name, header.value, header.no_value) for header in record.headers]
    return headers == [("quorate.lost", b"", False)] and not (record.HasField("key") or record.value or record.no_value)


async def follow(cluster, start, yields_lost=False):
    """Raises RecordLost at a lost record, unless the caller asks for such records and checks is_lost itself."""
    request = ReadRequest(**start, follow=True, plain=True, committed=True, consistency="CONSISTENCY_LINEARIZABLE_ANY_REPLICA")
    while True:
        node = cluster.nodes[0]
        # With this header, a node without a replica passes the read on.
        stream = node.log.Read(request, metadata=[("quorate-forward", "always")])
        try:
            while (response := await asyncio.wait_for(stream.read(), SILENCE_SECONDS)) is not grpc.aio.EOF:
                if response.batches:
                    raise RuntimeError("this node sends no plain records: upgrade it")
                for record in response.records:
                    if is_lost(record) and not yields_lost:
                        position = f"{request.group_id}:{record.offset + 1}"
                        raise RecordLost(f"record {record.offset} is lost; to go on after it, give the position {position}")
                    yield record
                if response.HasField("next_offset"):
                    request.offset = response.next_offset
        except asyncio.TimeoutError:
            cluster.turn_from(node, "the node is silent")
        except grpc.RpcError as error:
            await cluster.recover(node, error)
        finally:
            stream.cancel()


async def main(nodes, topic, position=None):
    cluster = Cluster(nodes.split(","))
    start = await cluster.partition(topic, 0)
    if position:
        start["group_id"], start["offset"] = map(int, position.split(":"))
    async for record in follow(cluster, start):
        value = record.value.decode(errors="replace")
        print(json.dumps({"position": f"{start['group_id']}:{record.offset + 1}", "value": value}), flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 3 or not re.fullmatch(r"(\d{1,18}:\d{1,18})?", " ".join(sys.argv[3:])):
        sys.exit("usage: python3 read.py HOST:PORT,... TOPIC [GROUP:OFFSET]")
    try:
        asyncio.run(main(*sys.argv[1:]))
    except grpc.RpcError as error:
        sys.exit(error.details())
    except RecordLost as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)
