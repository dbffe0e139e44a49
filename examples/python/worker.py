# SPDX-License-Identifier: Apache-2.0
"""Works off a queue, one job at a time. Start as many of these as you like."""
import asyncio
import signal
import sys
import time

import grpc
from cluster import Cluster, trailers
from quorate.v1.queue_service_pb2 import ReceiveRequest, SettleRequest


class Reject(Exception):
    """No retry can succeed, so the record becomes a dead letter."""


def on_job(record):
    """Put your work here. A return accepts the record. After any exception but Reject, it comes again."""
    if not record.value.isdigit():
        raise Reject("the value is no number of seconds")
    print(f"{record.topic}/{record.partition}@{record.offset}, delivery {record.deliveries}", flush=True)
    time.sleep(int(record.value))


async def settle(cluster, queue, **receipts):
    """Returns False if the lock is lost. With a single receipt, its failure is that of the whole call."""
    try:
        await cluster.call(lambda node: node.queues.Settle, SettleRequest(queue=queue, settle=receipts))
        return True
    except grpc.RpcError as error:
        if trailers(error).get("quorate-reason") != "LOCK_LOST":
            raise
        print("the job may run again:", error.details(), file=sys.stderr)
        return False


async def work(cluster, queue, record, lock_seconds):
    # The job has a thread of its own, so that this one can renew its lock.
    job, locked = asyncio.create_task(asyncio.to_thread(on_job, record)), True
    while not job.done():
        await asyncio.wait([job], timeout=lock_seconds / 3)
        if locked and not job.done():
            locked = await settle(cluster, queue, renew=[record.receipt])
    error = job.exception()
    if error:
        print("the job has failed:", repr(error), file=sys.stderr)
    if locked:
        outcome = "accept" if not error else "reject" if isinstance(error, Reject) else "release"
        await settle(cluster, queue, **{outcome: [record.receipt]}, cause=repr(error) if error else "")


async def main(nodes, queue):
    cluster, stopped = Cluster(nodes.split(",")), asyncio.Event()
    for number in signal.SIGINT, signal.SIGTERM:
        asyncio.get_running_loop().add_signal_handler(number, stopped.set)
    while not stopped.is_set():
        answer = await cluster.call(lambda node: node.queues.Receive, ReceiveRequest(queue=queue, wait_ms=2000))
        for record in answer.records:
            if stopped.is_set():
                await settle(cluster, queue, hand_back=[record.receipt])
            else:
                await work(cluster, queue, record, answer.lock_ms / 1000)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("usage: python3 worker.py HOST:PORT,... QUEUE")
    try:
        asyncio.run(main(*sys.argv[1:]))
    except grpc.RpcError as error:
        sys.exit(error.details())
