/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http.records;

import static java.util.Objects.requireNonNull;

import io.quorate.node.cluster.report.HolesCodec;
import io.quorate.node.protocol.http.exchange.Backend;
import io.quorate.node.protocol.http.exchange.Exchange;
import io.quorate.node.protocol.http.exchange.NodeCalls;
import io.quorate.node.protocol.http.exchange.Problem;
import io.quorate.node.protocol.http.records.ReadPlan.Range;
import io.quorate.node.protocol.rpc.TopicRecords;
import io.quorate.node.seam.EventLoop;
import io.quorate.v1.Consistency;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.MultiReadRequest;
import io.quorate.v1.MultiReadResponse;
import io.quorate.v1.ReadLaneResponse;
import io.quorate.v1.ReadRequest;
import io.quorate.v1.ReadResponse;
import io.quorate.v1.ReadTopicRequest;
import io.quorate.v1.TopicRecord;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Gets the records of many partitions from the node. It has two calls at most, and one response of each in memory.
 * HTTP loop only.
 *
 * <ul>
 *   <li>In a <em>turn</em>, a {@link ResumingRead} takes one partition to its end. It reaches any node, outlasts an
 *       election, and decides which refusals are final. A read that does not follow gives each partition one turn.
 *   <li>A read that follows has a <em>lane</em> of one MultiRead for each partition, and gets records as soon as they are
 *       committed. Only this node's replicas serve lanes. A partition whose lane has ended is polled by turns, until
 *       all lanes are opened again.
 * </ul>
 */
final class TopicRead {
    private static final Duration POLL = Duration.ofMillis(250);
    private static final Duration REOPEN_LANES = Duration.ofSeconds(10);

    interface Sink {
        /** @param onTaken must run when the records are no longer needed; more may come before that */
        void onRecords(List<TopicRecord> records, Runnable onTaken);

        void onEnd();

        void onRefused(Problem problem);
    }

    private final Exchange exchange;
    private final ReadTopicRequest request;
    private final ReadPlan plan;
    private final List<Range> ranges;
    private final Sink sink;
    private final Turns turns;
    private final Lanes lanes;

    /** The partitions without a lane. */
    private final Set<Range> polled = new LinkedHashSet<>();

    private boolean lanesAreDue;

    /** @param plan its ranges may grow; see {@link #onGrown} */
    TopicRead(Backend backend, Exchange exchange, ReadTopicRequest request, ReadPlan plan, Sink sink) {
        this.exchange = exchange;
        this.request = request;
        this.plan = plan;
        this.ranges = plan.ranges;
        this.sink = sink;
        ResponseMemory memory = new ResponseMemory(exchange, 0);
        this.turns = new Turns(new NodeCalls(backend, exchange), memory);
        this.lanes = new Lanes(new NodeCalls(backend, exchange), memory.another());
    }

    void start() {
        if (request.getFollow()) {
            lanes.next();
            poll();
            reopenLanesLater();
        } else {
            turns.begin(ranges.stream().filter(range -> !range.isRead()).toList());
        }
    }

    /** The new partitions get lanes before the next round of turns. */
    void onGrown() {
        lanesAreDue = true;
    }

    private void reopenLanesLater() {
        exchange.schedule(REOPEN_LANES, () -> {
            lanesAreDue |= !polled.isEmpty();
            reopenLanesLater();
        });
    }

    /** Lanes are opened only between two rounds, so a partition never has a lane and a turn at the same time. */
    private void poll() {
        if (lanesAreDue) {
            lanesAreDue = false;
            polled.clear();
            lanes.reopen();
        }
        turns.begin(List.copyOf(polled));
    }

    private ReadRequest.Builder requestFor(Range range) {
        ReadRequest.Builder read = ReadRequest.newBuilder()
                .setTopic(request.getTopic())
                .setPartition(range.partition)
                .setGroupId(range.groupId)
                .setOffset(range.nextOffset)
                .setLastGeneration(range.lastGeneration)
                .setSweptOffset(plan.cursor.sweptOffset(range.partition))
                .setPlain(true)
                .setCommitted(request.getCommitted())
                // The plan has fulfilled the session's token. From there on, offsets keep the read from going back.
                .setConsistency(request.getConsistency());
        return request.hasMaxStalenessMs() ? read.setMaxStalenessMs(request.getMaxStalenessMs()) : read;
    }

    private void take(Range range, ReadResponse response, List<TopicRecord> records) {
        long maxValueBytes =
                request.hasMaxValueBytes() ? Integer.toUnsignedLong(request.getMaxValueBytes()) : Long.MAX_VALUE;
        response.getRecordsList().forEach(record -> {
            records.add(TopicRecords.of(range.partition, record, maxValueBytes));
            range.lastGeneration = record.getGeneration();
        });
        if (response.hasHoleGeneration()) {
            range.lastGeneration = response.getHoleGeneration();
        }
        range.nextOffset = Math.max(range.nextOffset, response.getNextOffset());
        plan.cursor.setSweptOffset(range.partition, response.getSweptOffset());
        range.remainingRecords -= response.getRecordsCount();
        if (request.getFollow()) {
            range.lowWatermark = Math.max(range.lowWatermark, response.getLowWatermark());
            range.stableOffset = Math.max(range.stableOffset, ResumingRead.endOf(response));
            if (response.getHighWatermark() > range.highWatermark) {
                range.highWatermark = response.getHighWatermark();
                range.highGeneration = response.getLastGeneration();
                range.largeHoles = HolesCodec.decode(response.getLargeHoles());
            }
        }
    }

    private final class Turns implements ResumingRead.Sink {
        private final NodeCalls calls;
        private final ResponseMemory memory;
        private final Queue<Range> waiting = new ArrayDeque<>();
        private @Nullable ResumingRead read;

        Turns(NodeCalls calls, ResponseMemory memory) {
            this.calls = calls;
            this.memory = memory;
        }

        void begin(List<Range> round) {
            waiting.addAll(round);
            next();
        }

        private void next() {
            Range range = waiting.peek();
            if (range != null) {
                ReadRequest.Builder turn = requestFor(range);
                if (!request.getFollow()) {
                    turn.setUntilOffset(range.endOffset)
                            .setMaxRecords(request.getMaxRecords() == 0 ? 0 : range.remainingRecords);
                }
                read = new ResumingRead(exchange, calls, memory, turn.build(), this);
                read.next();
            } else if (request.getFollow()) {
                exchange.schedule(POLL, TopicRead.this::poll);
            } else {
                sink.onEnd();
            }
        }

        @Override
        public void onResponse(ReadResponse response) {
            List<TopicRecord> records = new ArrayList<>();
            Range range = waiting.element();
            if (!request.getFollow() && response.getFloor() > range.stableOffset) {
                // Keys that were written again beyond the read's end may be missing, and its cursor cannot move any
                // more.
                onRefused(Problem.unavailable(
                        "compaction has passed the end of this read; go on with the metadata cursor"));
                return;
            }
            take(range, response, records);
            sink.onRecords(records, () -> {
                plan.pass(range, range.nextOffset);
                requireNonNull(read).next();
            });
        }

        @Override
        public void onEnd() {
            Range range = waiting.element();
            if (!request.getFollow() && !range.isRead()) {
                onRefused(Problem.unavailable("the replica ends before offset " + range.endOffset));
            } else {
                waiting.remove();
                next();
            }
        }

        @Override
        public void onRefused(Problem problem) {
            sink.onRefused(problem.with("partition", waiting.element().partition));
        }
    }

    private final class Lanes {
        private final NodeCalls calls;
        private final ResponseMemory memory;
        private EventLoop.Timer timer = () -> {};

        /** Whether the sink has the last response. */
        private boolean delivering;

        Lanes(NodeCalls calls, ResponseMemory memory) {
            this.calls = calls;
            this.memory = memory;
        }

        void reopen() {
            calls.cancel();
            if (!delivering) {
                next();
            }
        }

        /** Frees the memory of the last response, and asks for the next one. */
        void next() {
            delivering = false;
            timer.cancel();
            memory.free();
            if (polled.size() == ranges.size() || !memory.expectResponse()) {
                fail();
                return;
            }
            timer = exchange.schedule(exchange.limits().silence(), this::fail);
            if (!calls.requestNext()) {
                calls.read(
                        LogServiceGrpc.getMultiReadMethod(), opening(), this::onBytes, this::onResponse, end -> fail());
            }
        }

        /** The call's only request. After it the lanes need no credit, so flow control alone holds them back. */
        private MultiReadRequest opening() {
            MultiReadRequest.Builder opening = MultiReadRequest.newBuilder();
            for (int index = 0; index < ranges.size(); index++) {
                if (!polled.contains(ranges.get(index))) {
                    ReadRequest.Builder read = requestFor(ranges.get(index)).setFollow(true);
                    if (read.getConsistency() == Consistency.CONSISTENCY_UNSPECIFIED) {
                        read.setConsistency(Consistency.CONSISTENCY_LINEARIZABLE_ANY_REPLICA);
                    }
                    opening.addItemsBuilder().setLane(index + 1L).setOpen(read);
                }
            }
            return opening.build();
        }

        private void onBytes(long bytes) {
            if (!delivering && !memory.onBytes(bytes)) {
                fail();
            }
        }

        private void onResponse(MultiReadResponse response) {
            List<ReadLaneResponse> items = response.getItemsList();
            if (!memory.onResponse(
                    response, items.stream().flatMap(item -> item.getResponse().getRecordsList().stream()))) {
                fail();
                return;
            }
            List<TopicRecord> records = new ArrayList<>();
            // A turn may take a range further before the sink is done with these records.
            Map<Range, Long> reached = new LinkedHashMap<>();
            for (ReadLaneResponse item : items) {
                Range range = ranges.get((int) item.getLane() - 1);
                if (item.hasEnd()) {
                    polled.add(range);
                } else {
                    take(range, item.getResponse(), records);
                    reached.put(range, range.nextOffset);
                }
            }
            delivering = true;
            timer.cancel();
            timer = exchange.schedule(ResumingRead.UNNEEDED, calls::cancel);
            sink.onRecords(records, () -> {
                reached.forEach(plan::pass);
                next();
            });
        }

        /** The turns meet the cause again if it lasts, and report it. */
        private void fail() {
            timer.cancel();
            calls.cancel();
            polled.addAll(ranges);
            if (!delivering) {
                memory.free();
            }
        }
    }
}
