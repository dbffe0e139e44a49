# SPDX-License-Identifier: Apache-2.0
"""Shares a topic with the other members of a consumer group, and processes each record at least once."""
import asyncio
import concurrent.futures
import contextlib
import itertools
import json
import signal
import sys
import time
import uuid

import grpc
from cluster import Cluster, connect, trailers
from quorate.v1.group_service_pb2 import CommitRequest, FindCoordinatorRequest, JoinRequest, LeaveRequest, OffsetCommit
from quorate.v1.group_service_pb2_grpc import GroupServiceStub
from read import follow, is_lost

# After these refusals, the member has lost the partition or its topic is gone.
LOST = {"NOT_OWNER", "UNKNOWN_MEMBER", "UNKNOWN_TOPIC", "UNKNOWN_PARTITION", "TOPIC_RECREATED"}
# The refusals that report a gap, each with the trailer that has the offset after the gap.
GAPS = {"TRIMMED": "quorate-low-watermark", "CORRUPT_BATCH": "quorate-next-offset"}


def on_record(assigned, record):
    """Your work. The record is processed when this function returns. An exception ends the member before the record."""
    line = {"partition": assigned.partition, "offset": record.offset, "generation": assigned.generation}
    print(json.dumps(line | {"value": record.value.decode()}), flush=True)


def on_gap(assigned, reason, next_offset):
    """Records before next_offset cannot be read. If this function returns, the member skips them."""
    raise RuntimeError(f"{reason}: records before offset {next_offset} of {assigned.topic}/{assigned.partition} cannot be read;"
                       " to skip them, reset the group to that offset, or let on_gap return")


class Member:
    """One membership, from the first hello to Leave. A task for each partition reads and commits."""

    def __init__(self, cluster, group, topic, session_ms):
        self.cluster, self.topic, self.session_ms = cluster, topic, session_ms
        self.name = {"group": group, "member_id": str(uuid.uuid4())}
        self.generation = 0  # Of the newest assignment; 0 before the first response.
        self.lease_end = 0
        self.patience = 1.5  # The seconds within which the coordinator must answer.
        # The keys of these three are the partitions' group ids.
        self.assigned, self.held, self.positions = {}, {}, {}
        self.heartbeat_due = asyncio.Event()
        self.ended = asyncio.Event()
        self.error = None

    async def run(self):
        """Returns after end(), or when the session has run out."""
        staying = self.start(self.stay())
        await self.ended.wait()
        # The heartbeats go on while the partitions finish their records and commit.
        while self.held:
            await asyncio.wait(self.held.values())
        staying.cancel()
        with contextlib.suppress(grpc.RpcError, asyncio.TimeoutError):  # Then the session runs out instead.
            await asyncio.wait_for(self.cluster.call(lambda node: node.groups.Leave, LeaveRequest(**self.name)), 5)
        if self.error:
            raise self.error

    def end(self, error=None):
        self.error = self.error or error
        self.ended.set()

    def start(self, work):
        """Runs work beside the other tasks. Its exception ends the member."""
        async def guarded():
            try:
                await work
            except Exception as error:
                self.end(error)
        return asyncio.create_task(guarded())

    async def stay(self):
        """Keeps a stream to the coordinator. Each one gets a new connection, because the last one may be dead."""
        while True:
            node = self.cluster.nodes[0]
            try:
                found = await node.groups.FindCoordinator(FindCoordinatorRequest(group=self.name["group"]), timeout=2)
                async with connect(found.address) as channel:
                    await self.talk(GroupServiceStub(channel).Join())
            except asyncio.TimeoutError:
                self.patience = min(self.patience + 0.5, 5)
                self.cluster.turn_from(node, "the coordinator is silent")
            except grpc.RpcError as error:
                if trailers(error).get("quorate-reason") == "UNKNOWN_MEMBER":
                    return self.end()
                await self.cluster.recover(node, error)

    async def talk(self, stream):
        answers = asyncio.Queue()
        tasks = [asyncio.create_task(self.listen(stream, answers)), asyncio.create_task(self.beat(stream, answers))]
        try:
            await next(asyncio.as_completed(tasks))
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    async def listen(self, stream, answers):
        async for answer in stream:
            if answer.HasField("assignment") and answer.assignment.generation >= self.generation:
                self.generation = answer.assignment.generation
                self.assigned = {each.group_id: each for each in answer.assignment.partitions}
                self.on_change()
            answers.put_nowait(answer)

    async def beat(self, stream, answers):
        hello = {"topics": [self.topic], "session_timeout_ms": self.session_ms, "resume": self.generation > 0}
        request = JoinRequest(hello=self.name | hello)
        for sequence in itertools.count():
            sent = time.monotonic()
            async with asyncio.timeout(self.patience):
                with contextlib.suppress(asyncio.InvalidStateError):  # The stream has ended, and listen() learns why.
                    await stream.write(request)
                while (answer := await answers.get()).acknowledged < sequence:
                    pass
            # The lease counts from the sending, so it ends before the coordinator can remove this member.
            self.lease_end, self.patience = sent + answer.session_timeout_ms / 1000, 1.5
            with contextlib.suppress(asyncio.TimeoutError):
                async with asyncio.timeout(answer.heartbeat_interval_ms / 1000):
                    await self.heartbeat_due.wait()
            self.heartbeat_due.clear()
            heartbeat = {"sequence": sequence + 1, "generation": self.generation, "held": list(self.held)}
            request = JoinRequest(heartbeat=heartbeat)

    def on_change(self):
        """Takes up new partitions, and tells the coordinator at once which ones this member holds."""
        for group_id, assigned in self.assigned.items():
            if group_id not in self.held and not self.ended.is_set():
                self.held[group_id] = self.start(self.hold(assigned))
        self.heartbeat_due.set()

    async def hold(self, assigned):
        """Works on a partition until it is revoked. The next owner gets it only after the last commit."""
        try:
            await self.work(assigned)
        except Exception as error:
            self.assigned.pop(assigned.group_id, None)
            if not isinstance(error, grpc.RpcError) or trailers(error).get("quorate-reason") not in LOST:
                raise
        finally:
            del self.held[assigned.group_id]
            self.on_change()

    async def work(self, assigned):
        where = {"topic": assigned.topic, "partition": assigned.partition, "group_id": assigned.group_id}
        committed = assigned.committed if assigned.HasField("committed") else None
        # The coordinator may take a revocation back. Its assignment can then be older than this member's last commit.
        generation, offset = self.positions.get(assigned.group_id, (None, None))
        position = offset if generation == assigned.generation else committed

        async def commit():
            nonlocal committed
            if position != committed:
                offsets = [OffsetCommit(**where, offset=position, generation=assigned.generation)]
                await self.cluster.call(lambda node: node.groups.Commit, CommitRequest(**self.name, offsets=offsets))
                committed = position

        steps = self.steps(assigned, where, position)
        coming, commit_due = asyncio.ensure_future(anext(steps)), time.monotonic() + 1
        try:
            while assigned.group_id in self.assigned and not self.ended.is_set():
                await asyncio.wait([coming], timeout=0.1)
                if coming.done():
                    next_offset, *call = coming.result()
                    if await asyncio.to_thread(self.call_if_leased, *call):
                        position, coming = next_offset, asyncio.ensure_future(anext(steps))
                    else:
                        await asyncio.sleep(0.1)
                if time.monotonic() > commit_due:
                    await commit()
                    commit_due = time.monotonic() + 1
        finally:
            coming.cancel()
            self.positions[assigned.group_id] = assigned.generation, position
            await commit()

    def call_if_leased(self, handler, *arguments):
        """Runs on the handlers' thread, so that no wait comes between the look at the lease and the work."""
        leased = time.monotonic() < self.lease_end
        if leased:
            handler(*arguments)
        return leased

    async def steps(self, assigned, where, offset):
        """Yields for each record or gap: the offset after it, the function to call, and the arguments."""
        while True:
            # A group without a committed offset begins at the first record that is kept.
            start = {"earliest": True} if offset is None else {"offset": offset}
            try:
                async for record in follow(self.cluster, where | start, yields_lost=True):
                    if is_lost(record):
                        yield record.offset + 1, on_gap, assigned, "LOST", record.offset + 1
                    else:
                        yield record.offset + 1, on_record, assigned, record
            except grpc.RpcError as error:
                reason = trailers(error).get("quorate-reason")
                if reason not in GAPS:
                    raise
                offset = int(trailers(error)[GAPS[reason]])
                yield offset, on_gap, assigned, reason, offset


async def main(nodes, group, topic, session_ms="10000"):
    cluster, loop, stopped = Cluster(nodes.split(",")), asyncio.get_running_loop(), []
    # One thread calls the handlers, so a slow record holds up no heartbeat.
    loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
    for number in signal.SIGINT, signal.SIGTERM:
        loop.add_signal_handler(number, lambda: (stopped.append(True), member.end()))
    while not stopped:
        member = Member(cluster, group, topic, int(session_ms))
        await member.run()


if __name__ == "__main__":
    if len(sys.argv) not in (4, 5) or not all(word.isdecimal() and len(word) < 10 for word in sys.argv[4:]):
        sys.exit("usage: python3 member.py HOST:PORT,... GROUP TOPIC [SESSION-MS]")
    try:
        asyncio.run(main(*sys.argv[1:]))
    except grpc.RpcError as error:
        sys.exit(error.details())
