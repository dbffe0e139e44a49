/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.links.source.LinkSources;
import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.links.source.SourceCalls.Partition;
import io.quorate.node.links.source.SourceCalls.Position;
import io.quorate.node.replication.link.LinkStep;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.raft.Prng;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A Kafka cluster with two brokers, as a link sees it: markers, a cleaner, leader epochs and unclean elections. */
final class ModelSource {
    enum Kind {
        COMMITTED,
        OPEN,
        ABORTED,
        MARKER
    }

    /** One offset. */
    static final class Entry {
        final long offset;
        final int epoch;
        final String key;
        final String value;
        Kind kind;

        /** When it was written. */
        final long millis;

        Entry(long offset, int epoch, String key, String value, Kind kind, long millis) {
            this.offset = offset;
            this.epoch = epoch;
            this.key = key;
            this.value = value;
            this.kind = kind;
            this.millis = millis;
        }
    }

    final class Log {
        final List<Entry> entries = new ArrayList<>();

        /** By epoch. */
        final TreeMap<Integer, Long> epochStarts = new TreeMap<>(Map.of(0, 0L));

        long start;
        long next;
        long damagedOffset = -1;
        boolean hasLeader = true;

        int epoch() {
            return epochStarts.lastKey();
        }

        void add(Kind kind, String key, String value) {
            entries.add(new Entry(next++, epoch(), key, value, kind, clock.getAsLong()));
        }

        void append(String... values) {
            Stream.of(values).forEach(value -> add(Kind.COMMITTED, value, value));
        }

        void endTransaction(boolean commit) {
            if (stable() < next) {
                entries.stream()
                        .filter(entry -> entry.kind == Kind.OPEN)
                        .forEach(entry -> entry.kind = commit ? Kind.COMMITTED : Kind.ABORTED);
                add(Kind.MARKER, "", "");
            }
        }

        long stable() {
            return entries.stream()
                    .filter(entry -> entry.kind == Kind.OPEN)
                    .mapToLong(entry -> entry.offset)
                    .findFirst()
                    .orElse(next);
        }

        void elect() {
            epochStarts.put(epoch() + 1, next);
        }

        /** A replica that ends at this offset becomes the leader. */
        void electUncleanly(long end) {
            entries.removeIf(entry -> entry.offset >= end);
            epochStarts.replaceAll((epoch, offset) -> Math.min(offset, end));
            next = end;
            elect();
        }

        void trim(long offset) {
            start = Math.max(start, offset);
            entries.removeIf(entry -> entry.offset < start);
        }

        /** Removes each decided record that a later one of its key has replaced. */
        void clean() {
            Map<String, Long> latest = new TreeMap<>();
            committed().forEach(entry -> latest.put(entry.key, entry.offset));
            entries.removeIf(
                    entry -> entry.kind == Kind.COMMITTED && entry.offset < latest.getOrDefault(entry.key, 0L));
        }

        List<Entry> committed() {
            long stable = stable();
            return entries.stream()
                    .filter(entry -> entry.kind == Kind.COMMITTED && entry.offset < stable)
                    .toList();
        }
    }

    final class ModelTopic {
        String id = "id-" + ++ids;
        final List<Log> logs = new ArrayList<>();
        final Map<String, String> settings = new TreeMap<>(Map.of(
                "cleanup.policy", "delete",
                "retention.ms", "604800000",
                "retention.bytes", "-1",
                "delete.retention.ms", "86400000",
                "max.message.bytes", "1048588"));

        ModelTopic grow(int partitions) {
            IntStream.range(0, partitions).forEach(any -> logs.add(new Log()));
            return this;
        }
    }

    static final class ModelGroup {
        final Map<Partition, Position> positions = new TreeMap<>();
        boolean hasMembers;

        /** The topics that its members read. */
        final Set<String> subscribed = new TreeSet<>();
    }

    final Map<String, ModelTopic> topics = new TreeMap<>();
    final Map<String, ModelGroup> groups = new TreeMap<>();
    String clusterId = "old";
    boolean isDown;
    boolean mayRead = true;

    /** Only a Quorate gives its users to a standby. */
    boolean isQuorate = true;

    AccessState access = new AccessState();

    /** Sees or damages each answer to a standby. */
    UnaryOperator<Payload> onAccess = UnaryOperator.identity();

    /** The topics that the login may not describe. */
    final Set<String> forbidden = new TreeSet<>();

    long lostConnections;

    /** Sees the offsets of each fetch when it is sent. */
    Consumer<Collection<Long>> onFetch = offsets -> {};

    /** Gets each answer to a fetch, which it may hold back. */
    Consumer<Runnable> deliverFetch = Runnable::run;

    /** Runs between the reading of the groups and the next call. */
    Runnable afterGroups = () -> {};

    /** Gets each answer with groups, which it may hold back. */
    Consumer<Runnable> deliverGroups = Runnable::run;

    private final LongSupplier clock;
    private final Prng delays;
    private int ids;

    ModelSource(LongSupplier clock, Prng delays) {
        this.clock = clock;
        this.delays = delays;
    }

    ModelTopic create(String name, int partitions) {
        ModelTopic topic = new ModelTopic().grow(partitions);
        topics.put(name, topic);
        return topic;
    }

    Log log(String topic, int partition) {
        return topics.get(topic).logs.get(partition);
    }

    ModelGroup commit(String group, String topic, int partition, long offset) {
        ModelGroup found = groups.computeIfAbsent(group, first -> new ModelGroup());
        found.positions.put(new Partition(topic, partition), new Position(offset, "at " + offset));
        return found;
    }

    ModelGroup join(String group, String topic) {
        ModelGroup found = groups.computeIfAbsent(group, first -> new ModelGroup());
        found.hasMembers = true;
        found.subscribed.add(topic);
        return found;
    }

    /** The calls of one node. They end with its process. */
    LinkSources seenFrom(VirtualNode node) {
        return name -> new Result.Ok<>(new Calls(node.loop()));
    }

    private static <T> Result<T> refused(Reason reason) {
        return new Result.Refused<>(Refusal.of(reason, "the source says " + reason));
    }

    private final class Calls implements SourceCalls {
        private final EventLoop loop;

        Calls(EventLoop loop) {
            this.loop = loop;
        }

        /** Both the request and its answer take time, and the source may change meanwhile. */
        private <T> void answer(long waitMillis, Supplier<T> work, Consumer<T> answer) {
            loop.schedule(TimeUnit.MILLISECONDS.toNanos(waitMillis + delays.nextInt(20)), () -> {
                T result = work.get();
                loop.schedule(TimeUnit.MILLISECONDS.toNanos(delays.nextInt(20)), () -> answer.accept(result));
            });
        }

        private <T> void answerIfUp(Supplier<T> work, Consumer<Result<T>> answer) {
            answer(0, () -> isDown ? refused(Reason.SOURCE_UNAVAILABLE) : new Result.Ok<>(work.get()), answer);
        }

        private <T> Map<Partition, Result<T>> atLeaders(
                Collection<Target> targets, BiFunction<Target, Log, Result<T>> work) {
            Map<Partition, Result<T>> answers = new TreeMap<>();
            targets.forEach(
                    target -> answers.put(target.partition(), logOf(target).flatMap(log -> work.apply(target, log))));
            return answers;
        }

        private Result<Log> logOf(Target target) {
            ModelTopic topic = topics.get(target.partition().topic());
            if (isDown) {
                return refused(Reason.SOURCE_UNAVAILABLE);
            }
            if (topic == null || !topic.id.equals(target.topicId())) {
                return refused(Reason.UNKNOWN_TOPIC);
            }
            Log log = topic.logs.get(target.partition().number());
            return log.hasLeader
                            && log.epoch() == target.leader().epoch()
                            && lostConnections == target.leader().lostConnections()
                    ? new Result.Ok<>(log)
                    : refused(Reason.NOT_LEADER);
        }

        @Override
        public void describe(Optional<Set<String>> names, Consumer<Result<Cluster>> answer) {
            if (names.stream().flatMap(Set::stream).anyMatch(forbidden::contains)) {
                answer(0, () -> refused(Reason.PERMISSION_DENIED), answer);
                return;
            }
            answerIfUp(
                    () -> {
                        Map<String, Topic> found = new TreeMap<>();
                        topics.forEach((name, topic) ->
                                found.put(name, new Topic(name, topic.id, name.startsWith("__"), leadersOf(topic))));
                        names.ifPresent(found.keySet()::retainAll);
                        return new Cluster(clusterId, found);
                    },
                    answer);
        }

        private List<Leader> leadersOf(ModelTopic topic) {
            return topic.logs.stream()
                    .map(log -> new Leader(
                            log.hasLeader ? (topic.logs.indexOf(log) + log.epoch()) % 2 : -1,
                            log.epoch(),
                            lostConnections))
                    .toList();
        }

        @Override
        public void readSettings(Set<String> names, Consumer<Result<Map<String, Map<String, String>>>> answer) {
            answerIfUp(
                    () -> names.stream()
                            .filter(topics::containsKey)
                            .collect(Collectors.toMap(name -> name, name -> Map.copyOf(topics.get(name).settings))),
                    answer);
        }

        @Override
        public void findEnds(List<Target> targets, Consumer<Map<Partition, Result<Ends>>> answer) {
            answer(0, () -> atLeaders(targets, (target, log) -> new Result.Ok<>(endsOf(log))), answer);
        }

        private Ends endsOf(Log log) {
            return new Ends(log.start, log.stable(), log.next);
        }

        @Override
        public void findEpochEnds(Map<Target, Integer> epochs, Consumer<Map<Partition, Result<EpochEnd>>> answer) {
            answer(
                    0,
                    () -> atLeaders(epochs.keySet(), (target, log) -> {
                        int epoch = epochs.get(target);
                        Map.Entry<Integer, Long> later = log.epochStarts.higherEntry(epoch);
                        return new Result.Ok<>(
                                epoch > log.epoch()
                                        ? new EpochEnd(-1, -1)
                                        : new EpochEnd(
                                                log.epochStarts.floorKey(epoch),
                                                later == null ? log.next : later.getValue()));
                    }),
                    answer);
        }

        @Override
        public void fetch(
                Map<Target, Long> offsets,
                int maxBytes,
                int waitMillis,
                Consumer<Map<Partition, Result<Fetched>>> answer) {
            onFetch.accept(offsets.values());
            boolean waits = offsets.entrySet().stream()
                    .allMatch(each -> logOf(each.getKey()) instanceof Result.Ok<Log> log
                            && log.value().stable() == each.getValue());
            answer(
                    waits ? waitMillis : 0,
                    () -> {
                        long[] leftBytes = {maxBytes};
                        return atLeaders(offsets.keySet(), (target, log) -> fetch(log, offsets.get(target), leftBytes));
                    },
                    holdingBack(deliverFetch, answer));
        }

        private Result<Fetched> fetch(Log log, long offset, long[] leftBytes) {
            if (!mayRead) {
                return refused(Reason.PERMISSION_DENIED);
            }
            if (offset < log.start || offset > log.next) {
                return refused(Reason.BEYOND_TAIL);
            }
            List<LinkStep.Piece> pieces = new ArrayList<>();
            long stable = log.stable();
            for (Entry entry : log.entries) {
                if (entry.offset == log.damagedOffset && entry.offset >= offset) {
                    return pieces.isEmpty()
                            ? refused(Reason.CORRUPT_BATCH)
                            : new Result.Ok<>(new Fetched(endsOf(log), pieces));
                }
                if (entry.offset >= offset && entry.offset < stable && leftBytes[0] > 0) {
                    Optional<StoredBatch> batch = Optional.of(entry)
                            .filter(any -> entry.kind == Kind.COMMITTED)
                            .map(this::batchOf);
                    leftBytes[0] -= batch.map(found -> found.payload().size()).orElse(0);
                    pieces.add(new LinkStep.Piece(entry.epoch, entry.offset + 1, batch));
                }
            }
            return new Result.Ok<>(new Fetched(endsOf(log), pieces));
        }

        private StoredBatch batchOf(Entry entry) {
            RecordBatchBuilder batch = RecordBatchBuilder.version2(64, BatchCompressor.NONE);
            batch.append(entry.millis, entry.key.getBytes(UTF_8), entry.value.getBytes(UTF_8));
            return new StoredBatch(entry.offset, entry.offset + 1, 1, 0, 0, Payload.wrap(batch.build(0, 0, 0)));
        }

        @Override
        public void readGroups(Set<String> names, Consumer<Result<List<Group>>> answer) {
            answerIfUp(
                    () -> {
                        List<Group> found = new ArrayList<>();
                        groups.forEach((name, group) -> {
                            Map<Partition, Position> positions = new TreeMap<>(group.positions);
                            positions.keySet().removeIf(partition -> !names.contains(partition.topic()));
                            Set<String> read = new TreeSet<>(group.subscribed);
                            read.retainAll(group.hasMembers ? names : Set.of());
                            if (!positions.isEmpty() || !read.isEmpty()) {
                                found.add(new Group(name, group.hasMembers, positions, read));
                            }
                        });
                        afterGroups.run();
                        return found;
                    },
                    holdingBack(deliverGroups, answer));
        }

        private <T> Consumer<T> holdingBack(Consumer<Runnable> delivery, Consumer<T> answer) {
            return result -> delivery.accept(() -> answer.accept(result));
        }

        @Override
        public void readAccess(Payload knownDigest, Consumer<Result<Access>> answer) {
            if (isQuorate) {
                answerIfUp(() -> new Access(clusterId, onAccess.apply(access.copyUnless(knownDigest))), answer);
            } else {
                SourceCalls.super.readAccess(knownDigest, answer);
            }
        }

        @Override
        public void close() {
            // It has no connections.
        }
    }
}
