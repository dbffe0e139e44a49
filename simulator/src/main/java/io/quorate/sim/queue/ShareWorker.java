/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.queue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.Door;
import io.quorate.node.door.access.Grant;
import io.quorate.node.queues.api.QueueActions;
import io.quorate.node.queues.share.ShareApi;
import io.quorate.node.queues.share.ShareSession;
import io.quorate.node.queues.work.Receipt;
import io.quorate.node.replication.queue.Delivery;
import io.quorate.node.replication.queue.Settlement;
import io.quorate.raft.Prng;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A share consumer of Kafka. It has a session with one node, names its records by their offsets, and forgets them with the session. */
final class ShareWorker extends SimulatedWorker {
    private Connection connection = new Connection();

    private final class Connection {
        final List<Job> delivered = new ArrayList<>();

        @Nullable
        Door door;

        @Nullable
        ShareSession session;

        /** On the node's loop. */
        Result<ShareSession> open(Door present, Grant grant) {
            if (this != connection || (session != null && present != door)) {
                return new Result.Refused<>(Refusal.of(Reason.SHUTTING_DOWN, "the connection has ended"));
            }
            if (session != null) {
                return new Result.Ok<>(session);
            }
            return grant.service(ShareApi.class)
                    .flatMap(shares ->
                            shares.openSession(queue.name, grant.caller().tenant()))
                    .map(opened -> {
                        door = present;
                        session = opened;
                        return opened;
                    });
        }

        void close(Door present) {
            if (session != null && present == door) {
                session.close();
            }
        }
    }

    ShareWorker(QueueWorld world, QueueOwner queue, Prng prng) {
        super(world, queue, prng);
    }

    @Override
    void send() {
        if (held.isEmpty()) {
            fetch(connection);
        } else {
            acknowledge(connection);
        }
    }

    private void fetch(Connection over) {
        ShareSession.Limits limits = new ShareSession.Limits(drawMaxRecords(), drawMaxBytes(), drawWaitMillis());
        this.<Map<TopicPartition, Result<Delivery>>>call(
                QueueActions.settle(queue.name, Stream.empty()),
                limits.waitMillis(),
                (door, grant, done) -> over.open(door, grant)
                        .orRefuse(
                                done,
                                session -> session.fetch(
                                        grant,
                                        door.unread().open(Optional.empty()),
                                        queue.partitions(),
                                        limits,
                                        results -> done.accept(new Result.Ok<>(results)))),
                result -> {
                    if (over == connection
                            && result instanceof Result.Ok<Map<TopicPartition, Result<Delivery>>> fetched) {
                        fetched.value()
                                .forEach((partition, part) ->
                                        part.ifOkOrElse(delivery -> onDelivery(partition, delivery), refusal -> {}));
                    }
                    return !held.isEmpty();
                });
    }

    /** Java's client takes a locked offset for a gap, unless it finds its record in order. */
    private void onDelivery(TopicPartition partition, Delivery delivery) {
        Deque<TableOracle.Written> records = new ArrayDeque<>();
        delivery.batches().forEach(batch -> records.addAll(TableOracle.recordsOf(batch)));
        for (Delivery.Range range : delivery.ranges()) {
            for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                Violation.require(
                        !records.isEmpty() && records.element().offset() == offset,
                        Invariant.NO_JOB_VANISHES,
                        "%s lacks offset %d",
                        delivery,
                        offset);
                Receipt receipt = new Receipt(partition.groupId(), offset, delivery.epoch(), delivery.lock());
                held.add(queue.checker.onDelivered(
                        partition, receipt, records.remove().value(), range.deliveries()));
            }
        }
        connection.delivered.addAll(held);
    }

    private void acknowledge(Connection over) {
        TopicPartition partition = held.get(0).partition();
        Deque<ShareSession.Acknowledgement> ranges = new ArrayDeque<>();
        List<Runnable> onConfirmed = new ArrayList<>();
        List<Job> settled = new ArrayList<>();
        for (Job job : held) {
            Settlement.Action action = drawAction(job);
            long offset = job.receipt.offset();
            boolean joins = !ranges.isEmpty()
                    && ranges.getLast().action() == action
                    && ranges.getLast().lastOffset() == offset - 1;
            ranges.add(new ShareSession.Acknowledgement(
                    joins ? ranges.removeLast().firstOffset() : offset, offset, action));
            onConfirmed.add(job.ask(action, -1));
            // Otherwise the next request names the record again.
            if (action != Settlement.Action.RENEW && !slips(20)) {
                settled.add(job);
            }
        }
        held.removeAll(settled);
        this.<Boolean>call(
                QueueActions.settle(queue.name, Stream.empty()),
                0,
                (door, grant, done) -> over.open(door, grant)
                        .orRefuse(done, session -> session.acknowledge(grant, partition, List.copyOf(ranges), done)),
                result -> {
                    result.ifOkOrElse(all -> onConfirmed.forEach(Runnable::run), refusal -> {});
                    return result instanceof Result.Ok;
                });
    }

    @Override
    void hangUp() {
        connection.delivered.forEach(job -> job.ask(Settlement.Action.ABANDON, -1));
        node.atDoor(connection::close);
        connection = new Connection();
        held.clear();
    }
}
