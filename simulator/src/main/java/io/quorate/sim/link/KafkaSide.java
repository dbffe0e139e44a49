/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.links.source.ModelSource;
import io.quorate.node.links.source.ModelSource.Kind;
import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.recovery.UncheckedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The model of Kafka in a {@link Move}, with its producers, its application and its faults. */
final class KafkaSide {
    static final String EVENTS = "events";
    static final String TABLE = "table";

    private static final String LATE = "late";
    private static final int KEYS = 5;

    /** The application is behind, so that a link has copied an input before its output exists. */
    private static final int LAG_MILLIS = 500;

    final ModelSource source;
    final Map<TopicPartition, SourceLog> logs = new TreeMap<>();

    /** By time: the offsets that the application has committed. */
    final NavigableMap<Long, Long> commits = new TreeMap<>();

    /** By the offset that the group commits: the end of the outputs of that transaction. */
    final NavigableMap<Long, Long> outputEnds = new TreeMap<>();

    /** By topic: when it was last created. */
    final Map<String, Long> createdMillis = new TreeMap<>();

    private final UncheckedCluster cluster;
    private final Prng prng;
    private final int tombstoneMillis;
    private final boolean hasMembers;
    private final boolean changesHistory;

    /** Whether the producers leave their transactions open when they stop. */
    private final boolean leavesOpen;

    /** The mean number of steps by which the marker of an output may follow that of its group. */
    private final int markerSteps;

    /** The longest way of a call without faults. */
    private final int usualMillis;

    /** The answers to fetches that hang. */
    private final List<Runnable> hanging = new ArrayList<>();

    /** The rest of the application's transaction. */
    private final List<Runnable> markers = new ArrayList<>();

    private boolean doFetchesHang;
    private boolean isStopped;
    private boolean isSettled;
    private long position;
    private int values;

    KafkaSide(UncheckedCluster cluster) {
        this.cluster = cluster;
        prng = cluster.prng;
        source = new ModelSource(cluster::wallMillis, prng.split());
        source.deliverFetch = this::deliver;
        source.batchRecords = cluster.any(List.of(1, 3, 20));
        source.fetchBytes = cluster.any(List.of(1_500, 4_000, 1 << 20));
        tombstoneMillis = cluster.any(List.of(1_500, 3_000, 86_400_000));
        source.cleansLastOffset = cluster.oneIn(3);
        hasMembers = cluster.oneIn(2);
        leavesOpen = cluster.oneIn(3);
        markerSteps = cluster.any(List.of(6, 24));
        usualMillis = cluster.any(List.of(20, 20, 100));
        source.oneWayMillis = usualMillis;
        int kind = prng.nextInt(6);
        changesHistory = cluster.oneIn(kind < 3 ? 4 : 2);
        if (kind < 3) {
            Processor.TOPICS.forEach(topic -> create(topic, 1));
        }
        if (kind == 2 || kind == 3 || kind == 4) {
            create(EVENTS, kind == 3 ? 2 : 1);
        }
        if (kind == 1 || kind >= 4) {
            create(TABLE, 1);
        }
    }

    boolean hasApplication() {
        return source.topics.containsKey(Processor.INPUT.topic());
    }

    private void create(String topic, int partitions) {
        ModelSource.ModelTopic created = source.create(topic, 0);
        createdMillis.put(topic, cluster.wallMillis());
        created.settings.put("segment.ms", "600");
        if (topic.equals(TABLE)) {
            created.settings.put("cleanup.policy", "compact");
            created.settings.put("min.cleanable.dirty.ratio", "0.1");
            created.settings.put("delete.retention.ms", Integer.toString(tombstoneMillis));
        }
        IntStream.range(0, partitions).forEach(any -> grow(topic));
    }

    private void grow(String topic) {
        ModelSource.ModelTopic grown = topicOf(topic).grow(1);
        logs.computeIfAbsent(
                new TopicPartition(topic, grown.logs.size() - 1),
                partition -> new SourceLog(source, cluster::wallMillis, partition, topic.equals(TABLE)));
    }

    private ModelSource.ModelTopic topicOf(String name) {
        return Objects.requireNonNull(source.topics.get(name));
    }

    private SourceLog logOf(TopicPartition partition) {
        return Objects.requireNonNull(logs.get(partition));
    }

    List<SourceLog> logsOf(String topic) {
        return logs.values().stream()
                .filter(log -> log.partition.topic().equals(topic))
                .toList();
    }

    // ---- clients

    /** Stops the producers and the application, or starts them again. */
    void stopClients(boolean stop) {
        cluster.note(0, "Kafka: the clients " + (stop ? "stop" : "start"));
        isStopped = stop;
    }

    void step() {
        SourceLog log = cluster.any(List.copyOf(logs.values()));
        if (!log.partition.equals(Processor.OUTPUT)) {
            if (!isStopped) {
                produce(log);
            }
            if (!(isStopped && leavesOpen) && cluster.oneIn(4)) {
                log.log().endTransaction(!cluster.oneIn(3));
            }
            if (cluster.oneIn(10)) {
                cleanUp(log);
            }
        }
        if (hasApplication()) {
            process();
        }
    }

    private void produce(SourceLog log) {
        Kind kind = cluster.oneIn(4) ? Kind.OPEN : Kind.COMMITTED;
        for (int left = prng.nextInt(3); left > 0; left--) {
            String name = "v" + values++;
            String key = cluster.oneIn(4) ? name : "key-" + prng.nextInt(KEYS);
            // The age of a tombstone would count from its marker.
            boolean deletes = log.isCompacted
                    && log.log().stable() == log.log().next
                    && kind == Kind.COMMITTED
                    && cluster.oneIn(5);
            log.add(kind, key, deletes ? "" : Row.padded(name, prng));
        }
    }

    void appendAfterHole(SourceLog log) {
        cluster.sightings.met(RareState.SOURCE_ENDED_IN_HOLE);
        cluster.note(0, "Kafka: the operator appends to " + log.partition);
        String name = "v" + values++;
        log.add(Kind.COMMITTED, name, Row.padded(name, prng));
    }

    private void cleanUp(SourceLog log) {
        if (log.isCompacted) {
            log.log().expireTombstones(cluster.wallMillis() - tombstoneMillis);
        } else {
            long end =
                    log.partition.equals(Processor.INPUT) ? position : log.log().stable();
            log.trim(Math.max(0, end - prng.nextInt(30)));
        }
    }

    /** The markers of a transaction reach its output and its group in any order. */
    private void process() {
        ModelSource.ModelGroup group =
                source.groups.computeIfAbsent(Processor.GROUP, first -> new ModelSource.ModelGroup());
        group.hasMembers = hasMembers && !isStopped;
        if (!markers.isEmpty()) {
            if (cluster.oneIn(markers.size() == 1 && !group.hasStaged ? markerSteps : 1)) {
                markers.remove(prng.nextInt(markers.size())).run();
            }
            return;
        }
        List<ModelSource.Entry> inputs = logOf(Processor.INPUT).log().committed().stream()
                .filter(entry -> entry.offset >= position)
                .takeWhile(entry -> entry.millis < cluster.wallMillis() - LAG_MILLIS)
                .toList();
        if (isStopped || inputs.isEmpty() || cluster.oneIn(2)) {
            return;
        }
        SourceLog output = logOf(Processor.OUTPUT);
        for (ModelSource.Entry input : inputs) {
            String name = "v" + values++;
            output.add(Kind.OPEN, name, Row.padded(Processor.outputOf(name, Row.of(input)), prng));
        }
        boolean commits = !cluster.oneIn(5);
        long next = inputs.get(inputs.size() - 1).offset + 1;
        if (commits) {
            outputEnds.put(next, output.log().next);
        }
        group.hasStaged = true;
        markers.add(() -> output.log().endTransaction(commits));
        markers.add(() -> {
            group.hasStaged = false;
            if (commits) {
                position = next;
                source.commit(Processor.GROUP, Processor.INPUT.topic(), 0, next);
                this.commits.put(cluster.wallMillis(), next);
            }
        });
        if (!cluster.oneIn(3)) {
            endTransaction();
        }
    }

    private void endTransaction() {
        markers.forEach(Runnable::run);
        markers.clear();
    }

    /** Stops the clients, and ends their transactions. */
    void settle() {
        stopClients(true);
        isSettled = true;
        endTransaction();
        source.groups.values().forEach(group -> group.hasMembers = false);
        logs.values().forEach(log -> log.log().endTransaction(true));
        if (source.cleansLastOffset && cluster.oneIn(2)) {
            // The cleaner has removed a last marker.
            logsOf(TABLE).forEach(log -> log.log().next++);
        }
    }

    boolean isSettled() {
        return isSettled;
    }

    // ---- faults

    /** Returns whether the source has lost records. */
    boolean beginFault() {
        SourceLog log = cluster.any(List.copyOf(logs.values()));
        if (changesHistory && !Processor.TOPICS.contains(log.partition.topic()) && cluster.oneIn(2)) {
            if (cluster.oneIn(4)) {
                hangFetches();
            }
            changeHistory(log);
            return true;
        }
        switch (prng.nextInt(13)) {
            case 0, 1 -> {
                note(log.partition + " has a new leader");
                log.log().elect();
            }
            case 2 -> {
                note(log.partition + " has no leader");
                log.log().hasLeader = false;
            }
            case 3, 4 -> {
                note("connections are lost");
                source.lostConnections++;
            }
            case 5, 6 -> {
                note("it is down");
                source.isDown = true;
            }
            case 7 -> {
                if (!source.topics.containsKey(LATE)) {
                    note("a new topic");
                    create(LATE, 1);
                }
            }
            case 8 -> {
                if (logsOf(EVENTS).size() == 1) {
                    note("a new partition");
                    grow(EVENTS);
                }
            }
            case 9 -> {
                note("its fetches bring nothing");
                source.isSlowToRead = true;
            }
            default -> {
                note("it is slow");
                source.oneWayMillis = cluster.any(List.of(150, 400, 1_200));
            }
        }
        return false;
    }

    /** Holds back the answers to the fetches of the next moments, as a broker that freezes does. */
    void hangFetches() {
        note("fetches hang");
        doFetchesHang = true;
    }

    private void deliver(Runnable answer) {
        if (doFetchesHang) {
            hanging.add(answer);
        } else {
            answer.run();
        }
    }

    /** Answers new fetches again, while the earlier ones still hang. */
    void answerNewFetches() {
        doFetchesHang = false;
    }

    /** The source goes on at once, so that its end may not betray the loss. */
    private void changeHistory(SourceLog log) {
        String topic = log.partition.topic();
        long offset = Math.max(log.log().start, log.log().next - 1 - prng.nextInt(15));
        List<ModelSource.Entry> records = log.log().committed();
        int kind = prng.nextInt(5);
        if (kind == 0) {
            note(topic + " is created again");
            logsOf(topic).forEach(SourceLog::onDeleted);
            create(topic, logsOf(topic).size());
        } else if (kind == 1 && !log.isCompacted && !records.isEmpty()) {
            // A link compares only records, so the two histories must differ in one.
            long first = records.get(Math.max(0, records.size() - 1 - prng.nextInt(10))).offset;
            note(log.partition + " is built anew from offset " + first);
            log.rebuild(first);
        } else {
            note(log.partition + " loses its records from offset " + offset + " in an election");
            log.onLoss(offset);
            log.log().electUncleanly(offset);
        }
        IntStream.range(0, prng.nextInt(40)).forEach(any -> produce(log));
        if (cluster.oneIn(2)) {
            log.log().endTransaction(true);
            cleanUp(log);
        }
    }

    void endFaults() {
        source.isDown = false;
        source.isSlowToRead = false;
        answerNewFetches();
        hanging.forEach(Runnable::run);
        hanging.clear();
        source.oneWayMillis = usualMillis;
        logs.values().forEach(log -> log.log().hasLeader = true);
    }

    private void note(String text) {
        cluster.note(0, "Kafka: ! " + text);
    }
}
