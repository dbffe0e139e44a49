/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import io.quorate.node.api.ClusterView.TopicView;
import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.groups.api.GroupDescription.Summary;
import io.quorate.node.groups.api.GroupOffsets;
import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.replication.link.LinkStep;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualGroup;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordCursor;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The calls of one node to another virtual cluster, 100 ms away. It stands in for the Kafka listeners of that cluster. */
final class QuorateSource implements SourceCalls {
    private static final long ONE_WAY_MILLIS = 50;
    private static final long TIMEOUT_MILLIS = 3_000;

    private final EventLoop loop;
    private final VirtualCluster other;
    private final BooleanSupplier isReachable;

    QuorateSource(EventLoop loop, VirtualCluster other, BooleanSupplier isReachable) {
        this.loop = loop;
        this.other = other;
        this.isReachable = isReachable;
    }

    private static <T> Result<T> refused(Reason reason) {
        return new Result.Refused<>(Refusal.of(reason, "the source says " + reason));
    }

    private void after(long millis, Runnable task) {
        loop.schedule(TimeUnit.MILLISECONDS.toNanos(millis), task);
    }

    /** A node that crashes gives no answer. */
    private <T> void call(Consumer<Consumer<Result<T>>> work, Consumer<Result<T>> answer) {
        boolean[] isAnswered = {false};
        Consumer<Result<T>> once = result -> {
            if (!isAnswered[0]) {
                isAnswered[0] = true;
                answer.accept(result);
            }
        };
        after(TIMEOUT_MILLIS, () -> once.accept(refused(Reason.SOURCE_UNAVAILABLE)));
        after(ONE_WAY_MILLIS, () -> {
            if (isReachable.getAsBoolean()) {
                work.accept(result -> after(ONE_WAY_MILLIS, () -> once.accept(result)));
            }
        });
    }

    private <T> void atRegistry(BiConsumer<VirtualNode, Consumer<Result<T>>> work, Consumer<Result<T>> answer) {
        this.<T>call(
                done -> other.running().stream()
                        .filter(node -> node.api().isReady() && node.leadsRegistry())
                        .findFirst()
                        .ifPresentOrElse(
                                node -> node.api().whenCurrent(() -> work.accept(node, done)),
                                () -> done.accept(refused(Reason.SOURCE_UNAVAILABLE))),
                answer);
    }

    private interface AtLeader<T> {
        void run(Target target, NodeApi node, Marks marks, Consumer<Result<T>> done);
    }

    private <T> void atLeaders(
            Collection<Target> targets, AtLeader<T> work, Consumer<Map<Partition, Result<T>>> answer) {
        Map<Partition, Result<T>> answers = new TreeMap<>();
        for (Target target : targets) {
            this.<T>call(done -> atLeader(target, work, done), result -> {
                answers.put(target.partition(), result);
                if (answers.size() == targets.size()) {
                    answer.accept(answers);
                }
            });
        }
    }

    private <T> void atLeader(Target target, AtLeader<T> work, Consumer<Result<T>> done) {
        VirtualNode node = other.node(target.leader().broker());
        if (!node.isUp() || !idOf(node, target.partition().topic()).equals(target.topicId())) {
            done.accept(refused(Reason.NOT_LEADER));
            return;
        }
        NodeApi api = node.api();
        api.tail(nameOf(target), ReadConsistency.LEADER, tail -> {
            if (tail instanceof Result.Ok<Marks> marks
                    && marks.value().generation() == target.leader().epoch()) {
                work.run(target, api, marks.value(), done);
            } else {
                done.accept(refused(Reason.NOT_LEADER));
            }
        });
    }

    private static TopicPartition nameOf(Target target) {
        return new TopicPartition(target.partition().topic(), target.partition().number());
    }

    private String idOf(VirtualNode node, String topic) {
        return node.api().topic(topic) instanceof Result.Ok<TopicView> view
                ? other.clusterId + view.value().partitions().get(0).groupId()
                : "";
    }

    @Override
    public void describe(Optional<Set<String>> names, Consumer<Result<Cluster>> answer) {
        this.<Cluster>atRegistry(
                (node, done) -> {
                    Map<String, Topic> found = new TreeMap<>();
                    for (TopicView topic : node.api().topics()) {
                        List<Leader> leaders = topic.partitions().stream()
                                .map(each -> new Leader(
                                        each.leaderId() > 0 ? each.leaderId() : -1, (int) each.generation(), 0))
                                .toList();
                        found.put(topic.name(), new Topic(topic.name(), idOf(node, topic.name()), false, leaders));
                    }
                    names.ifPresent(found.keySet()::retainAll);
                    done.accept(new Result.Ok<>(new Cluster(other.clusterId, found)));
                },
                answer);
    }

    @Override
    public void readSettings(Set<String> names, Consumer<Result<Map<String, Map<String, String>>>> answer) {
        this.<Map<String, Map<String, String>>>atRegistry(
                (node, done) -> {
                    Map<String, Map<String, String>> found = new TreeMap<>();
                    for (TopicView topic : node.api().topics()) {
                        String policy = topic.settings().asksForCompaction() ? "compact" : "delete";
                        found.put(
                                topic.name(),
                                Map.of("cleanup.policy", policy, "retention.ms", "-1", "retention.bytes", "-1"));
                    }
                    done.accept(new Result.Ok<>(found));
                },
                answer);
    }

    private static Ends endsOf(Marks marks) {
        return new Ends(marks.lowWatermark(), marks.stableOffset(), marks.highWatermark());
    }

    @Override
    public void findEnds(List<Target> targets, Consumer<Map<Partition, Result<Ends>>> answer) {
        this.<Ends>atLeaders(
                targets, (target, node, marks, done) -> done.accept(new Result.Ok<>(endsOf(marks))), answer);
    }

    /** Without a recovery, no generation loses a committed record. */
    @Override
    public void findEpochEnds(Map<Target, Integer> epochs, Consumer<Map<Partition, Result<EpochEnd>>> answer) {
        this.<EpochEnd>atLeaders(
                epochs.keySet(),
                (target, node, marks, done) ->
                        done.accept(new Result.Ok<>(new EpochEnd(epochs.get(target), marks.highWatermark()))),
                answer);
    }

    @Override
    public void fetch(
            Map<Target, Long> offsets, int maxBytes, int waitMillis, Consumer<Map<Partition, Result<Fetched>>> answer) {
        this.<Fetched>atLeaders(
                offsets.keySet(),
                (target, node, marks, done) -> {
                    long offset = offsets.get(target);
                    if (offset < marks.lowWatermark() || offset > marks.highWatermark()) {
                        done.accept(refused(Reason.BEYOND_TAIL));
                    } else if (offset >= marks.stableOffset()) {
                        done.accept(new Result.Ok<>(new Fetched(endsOf(marks), List.of())));
                    } else {
                        ReadSpec spec = new ReadSpec(
                                new ReadSpec.From.Offset(offset),
                                OptionalLong.of(marks.stableOffset()),
                                0,
                                false,
                                Freshness.of(ReadConsistency.LEADER).withCommitted(true));
                        Fetch fetch = new Fetch(offset, marks, done);
                        node.read(nameOf(target), spec, fetch).ifOkOrElse(session -> {}, fetch::onRefused);
                    }
                },
                answer);
    }

    private static final class Fetch implements ReadSink {
        private final long offset;
        private final Marks before;
        private final Consumer<Result<Fetched>> done;
        private final List<LinkStep.Piece> pieces = new ArrayList<>();

        Fetch(long offset, Marks before, Consumer<Result<Fetched>> done) {
            this.offset = offset;
            this.before = before;
            this.done = done;
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onSlice(Slice slice) {
            try {
                for (StoredBatch batch : slice.batches()) {
                    for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                        if (record.offset() >= offset && record.offset() < before.stableOffset()) {
                            pieces.add(pieceOf(record, batch.generation()));
                        }
                    }
                }
            } catch (InvalidBatchException invalid) {
                throw new AssertionError(invalid);
            }
        }

        private static LinkStep.Piece pieceOf(RecordCursor record, long generation) {
            RecordBatchBuilder batch = RecordBatchBuilder.version2(64, BatchCompressor.NONE);
            batch.append(record.timestamp(), record.hasKey() ? record.key() : null, record.value());
            long next = record.offset() + 1;
            return new LinkStep.Piece(
                    (int) generation,
                    next,
                    Optional.of(new StoredBatch(record.offset(), next, 1, 0, 0, Payload.wrap(batch.build(0, 0, 0)))));
        }

        @Override
        public void onCaughtUp(Marks marks) {
            // The read does not follow.
        }

        @Override
        public void onEnd(Marks marks) {
            pieces.add(new LinkStep.Piece((int) before.generation(), before.stableOffset(), Optional.empty()));
            done.accept(new Result.Ok<>(new Fetched(endsOf(before), pieces)));
        }

        @Override
        public void onRefused(Refusal refusal) {
            done.accept(refused(Reason.NOT_LEADER));
        }
    }

    @Override
    public void readGroups(Set<String> topics, Consumer<Result<List<Group>>> answer) {
        this.<List<Group>>atRegistry(
                (node, done) -> VirtualGroup.api(node)
                        .list(listed -> listed.orRefuse(done, all -> readRest(all, topics, new ArrayList<>(), done))),
                result -> answer.accept(result instanceof Result.Ok ? result : refused(Reason.SOURCE_UNAVAILABLE)));
    }

    private void readRest(
            List<Summary> left, Set<String> topics, List<Group> found, Consumer<Result<List<Group>>> done) {
        if (left.isEmpty()) {
            done.accept(new Result.Ok<>(found));
            return;
        }
        Summary group = left.get(0);
        VirtualNode coordinator = other.node(group.coordinatorId());
        if (!coordinator.isUp() || !coordinator.api().isReady()) {
            done.accept(refused(Reason.SOURCE_UNAVAILABLE));
            return;
        }
        VirtualGroup.api(coordinator)
                .offsets(
                        group.name(),
                        List.of(),
                        false,
                        read -> read.orRefuse(done, offsets -> {
                            Map<Partition, Position> positions = positionsOf(offsets, topics);
                            if (!positions.isEmpty()) {
                                found.add(new Group(group.name(), group.members() > 0, positions));
                            }
                            readRest(left.subList(1, left.size()), topics, found, done);
                        }));
    }

    private static Map<Partition, Position> positionsOf(GroupOffsets offsets, Set<String> topics) {
        Map<Partition, Position> positions = new TreeMap<>();
        offsets.partitions().forEach(each -> each.committed()
                .ifPresent(stored -> positions.put(
                        new Partition(each.partition().topic(), each.partition().partition()),
                        new Position(stored.offset(), stored.text()))));
        positions.keySet().removeIf(partition -> !topics.contains(partition.topic()));
        return positions;
    }

    @Override
    public void readAccess(Payload knownDigest, Consumer<Result<Access>> answer) {
        atRegistry(
                (node, done) -> done.accept(new Result.Ok<>(new Access(
                        other.clusterId, node.runtime().security().state().copyUnless(knownDigest)))),
                answer);
    }

    @Override
    public void close() {
        // It has no connections.
    }
}
