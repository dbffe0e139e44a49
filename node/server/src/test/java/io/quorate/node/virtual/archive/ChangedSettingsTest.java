/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.archive;

import static io.quorate.node.virtual.CompactedTopic.TABLE;
import static java.util.Map.entry;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.archive.api.TopicRestore;
import io.quorate.node.archive.restore.ClusterRestore;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.archive.restore.RestoreRequest;
import io.quorate.node.archive.status.ArchiveDiagnosis;
import io.quorate.node.cluster.diagnosis.Health;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.server.features.Plugins;
import io.quorate.node.testing.MemoryBucket;
import io.quorate.node.virtual.ArchivedCluster;
import io.quorate.node.virtual.ClusterSeed;
import io.quorate.node.virtual.CompactedTopic;
import io.quorate.node.virtual.KeyedTopic;
import io.quorate.node.virtual.TransactionalWriter;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.raft.Prng;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Draws an operator who changes the settings of a topic and of single nodes, changes or removes {@code archive.url}, and goes on
 * with a fork, a restored cluster or a restored topic.
 *
 * <p>{@code -Dstories=N} draws more stories, from {@code -Dstories.first} on.
 */
@Tag("tables")
@DisplayName("While an operator changes settings")
class ChangedSettingsTest {
    private static final int STEPS = 20;

    /** Besides these values, each setting returns to its default. */
    private static final Map<String, List<String>> VALUES = new TreeMap<>(Map.ofEntries(
            entry("cleanup.policy", List.of("compact", "compact,delete")),
            entry("compaction", List.of("on")),
            entry("delete.retention.ms", List.of("0", "5000")),
            entry("errors.deadletterqueue.group.enable", List.of("true")),
            entry("leader.zone", List.of("")), // These nodes have no zones.
            entry("listed.replicas", List.of("2")),
            entry("local.retention.bytes", List.of("0", "20000")),
            entry("local.retention.ms", List.of("0", "3000")),
            entry("max.batch.bytes", List.of("50000")),
            entry("max.compaction.lag.ms", List.of("2000")),
            entry("message.timestamp.type", List.of("LogAppendTime")),
            entry("min.cleanable.dirty.ratio", List.of("0.0")),
            entry("min.compaction.lag.ms", List.of("4000", "15000")),
            entry("remote.storage.enable", List.of("true")),
            entry("retention.bytes", List.of("400000")),
            entry("retention.ms", List.of("40000")),
            entry("retention.queues", List.of("")), // This topic has no queues.
            entry("segment.bytes", List.of("20000")),
            entry("segment.ms", List.of("500", "3000")),
            entry("tiering", List.of("on"))));

    /** @param text "key=value", or only the key of a tombstone */
    private record Written(String key, String text, long acknowledgedMillis) {}

    private final List<String> story = new ArrayList<>();
    private final Map<String, MemoryBucket> buckets = new TreeMap<>();

    /** The committed records, by offset. */
    private NavigableMap<Long, Written> written = new TreeMap<>();

    /** The offsets that a single node no longer serves. Among several, the next leader may not have swept them yet. */
    private final Set<Long> erased = new TreeSet<>();

    private Prng prng;
    private ArchivedCluster machines;
    private VirtualCluster cluster;
    private boolean wasCompacted;
    private boolean hadRetention;

    static IntStream stories() {
        int first = Integer.getInteger("stories.first", 0);
        return IntStream.range(first, first + Integer.getInteger("stories", 6));
    }

    @Test
    @DisplayName("each setting of a topic that has an effect is among them")
    void allSettings() {
        assertEquals(
                TopicSetting.all().values().stream()
                        .filter(TopicSetting::hasEffect)
                        .map(TopicSetting::name)
                        .filter(name -> !name.startsWith("inherited."))
                        .toList(),
                List.copyOf(VALUES.keySet()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("stories")
    @DisplayName("readers and restores get the right records, or the status names the trouble:")
    void drawn(int number) {
        prng = new Prng(ClusterSeed.of(number));
        machines = new CheckedBucket(any(List.of(1, 3)), CheckedBucket.QUICK, TopicSettings.DEFAULT).archived;
        cluster = machines.cluster;
        buckets.put(machines.bucket.url(), machines.bucket);
        machines.awaitReceipt();
        try {
            alter(any(List.of(drawnChange(), CheckedBucket.TIERED.asChange(), CompactedTopic.EAGER.asChange())));
            for (int step = 0; step < STEPS; step++) {
                write();
                act();
                cluster.run(prng.nextInt(any(List.of(100, 3_000, 10_000))));
                checkReader();
            }
            returnToArchive();
            assertTrue(restore("last", false), "the status names no time");
        } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError("story " + number + ": " + failure + "\n" + String.join("\n", story), failure);
        }
    }

    private <T> T any(List<T> choices) {
        return choices.get(prng.nextInt(choices.size()));
    }

    private void note(String text) {
        story.add(cluster.nowMillis() + " " + text);
    }

    private void write() {
        cluster.lastingLeader(TABLE);
        if (prng.nextInt(4) == 0) {
            TransactionalWriter writer = new TransactionalWriter(cluster, "teller");
            writer.write(TABLE, "k0=aborted");
            writer.abort();
        }
        for (int left = prng.nextInt(20); left > 0; left--) {
            String key = "k" + prng.nextInt(30);
            String text = prng.nextInt(5) == 0 ? key : key + "=" + prng.nextLong() + "x".repeat(9_000);
            VirtualCluster.Append append =
                    cluster.append(TABLE, KeyedTopic.batch(cluster.currentTimeMillis(), 0, 0, text));
            assertNull(append.refusal);
            assertNull(written.put(append.baseOffset, new Written(key, text, cluster.currentTimeMillis())));
        }
    }

    private void act() {
        switch (prng.nextInt(15)) {
            case 0, 1 -> alter(drawnChange());
            case 2 ->
                alter(CompactedTopic.EAGER
                        .with(TopicSetting.MIN_COMPACTION_LAG_MS, any(List.of(0L, 15_000L)))
                        .asChange());
            case 3 -> alter(CheckedBucket.TIERED.asChange());
            case 4 ->
                alter(any(List.of(TopicSettings.Change.NONE, CheckedBucket.TIERED.asChange()))
                        .without(TopicSetting.COMPACTION));
            case 5 -> alter(TopicSettings.Change.NONE.without(TopicSetting.REMOTE_STORAGE_ENABLE));
            case 6 -> restart(List.of(any(cluster.all())), this::drawSettings);
            case 7 -> setUrl(someNodes(), null);
            case 8 -> setUrl(someNodes(), prng.nextInt(2) == 0 ? newBucket() : any(List.copyOf(buckets.values())));
            case 9 -> {
                MemoryBucket copy = newBucket();
                note("copy " + archive().url());
                copy.objects.putAll(archive().objects);
                setUrl(cluster.all(), copy);
            }
            case 10 -> returnToArchive();
            case 11 -> restore(any(List.of(cluster.clusterId, "fork" + story.size())), true);
            case 12 -> restoreTopic();
            default -> restore("rehearsal", false);
        }
    }

    private TopicSettings.Change drawnChange() {
        Map<String, String> values = new TreeMap<>();
        VALUES.forEach((name, choices) -> {
            if (prng.nextInt(4) == 0) {
                values.put(name, prng.nextInt(3) == 0 ? "" : any(choices));
            }
        });
        return new TopicSettings.Change(values);
    }

    private void alter(TopicSettings.Change change) {
        var answer = cluster.alter(TABLE.topic(), change, 0);
        note(change + (answer.isRefused() ? " is refused: " + answer.refusal().message() : ""));
        if (!answer.isRefused()) {
            TopicSettings settings = answer.value().settings();
            wasCompacted |= settings.isCompacted();
            hadRetention |= TopicSettings.RETENTION.stream().anyMatch(limit -> settings.get(limit) > 0);
        }
    }

    private void drawSettings(VirtualNode node) {
        node.keepMillis = any(List.of(16_000L, 3_600_000L));
        node.checks = any(List.of(CheckedBucket.QUICK, CheckedBucket.NEVER));
        node.joins = any(List.of(ArchiveSetup.Joins.DEFAULT, new ArchiveSetup.Joins(2, 2, 256 << 10)));
        note(node.id() + " keeps " + node.keepMillis + " ms, with " + node.checks + " and " + node.joins);
    }

    private List<VirtualNode> someNodes() {
        return any(List.of(cluster.all(), List.of(any(cluster.all()))));
    }

    private MemoryBucket newBucket() {
        return buckets.computeIfAbsent("memory://" + buckets.size(), MemoryBucket::new);
    }

    /** The bucket that the registry names. Between two folders it names none, and any will do. */
    private MemoryBucket archive() {
        return buckets.getOrDefault(machines.state().getUrl(), machines.bucket);
    }

    private void setUrl(List<VirtualNode> nodes, MemoryBucket bucket) {
        note("archive.url is " + (bucket == null ? "not set" : bucket.url()) + " on "
                + nodes.stream().map(VirtualNode::id).toList());
        restart(nodes, node -> node.bucket = bucket);
    }

    private void restart(List<VirtualNode> nodes, Consumer<VirtualNode> meanwhile) {
        nodes.forEach(VirtualNode::kill);
        nodes.forEach(meanwhile);
        nodes.forEach(VirtualNode::start);
        cluster.awaitReady();
        cluster.awaitLastingLeaders();
    }

    private void returnToArchive() {
        MemoryBucket right = archive();
        setUrl(cluster.all().stream().filter(node -> node.bucket != right).toList(), right);
        awaitBackup();
    }

    private void awaitBackup() {
        long now = cluster.currentTimeMillis();
        while (machines.state().getUntilMs() <= now || health().level() != Health.Level.HEALTHY) {
            assertTrue(
                    cluster.currentTimeMillis() - now < 60_000,
                    () -> "no healthy backup: " + health().sentence() + status());
            cluster.run(500);
        }
    }

    private Health health() {
        return Health.of(CheckedBucket.statusOf(cluster), Plugins.DIAGNOSES);
    }

    private Optional<ArchiveDiagnosis> status() {
        return ArchiveDiagnosis.of(CheckedBucket.statusOf(cluster));
    }

    /**
     * Restores the time that the status names. Returns false if it names none.
     *
     * @param goesOn whether the story goes on with the new cluster. Otherwise that gets a copy of the bucket
     */
    private boolean restore(String clusterId, boolean goesOn) {
        ArchiveDiagnosis status = status().orElse(null);
        if (status == null || !status.sentence().startsWith("everything until")) {
            return false;
        }
        long untilMillis = status.newest().getUntilMs();
        note("restore as " + clusterId + ", because " + status.sentence());
        MemoryBucket source = requireNonNull(buckets.get(status.url()));
        MemoryBucket bucket = goesOn ? source : new MemoryBucket(source.url());
        bucket.objects.putAll(source.objects);
        ArchivedCluster next = machines.beside(1, clusterId, bucket);
        VirtualNode node = next.cluster.node(1);
        long now = next.cluster.currentTimeMillis();
        RestoreRequest request = new RestoreRequest(
                Optional.of(status.newest().getFolder().replace("/", "")),
                Optional.of(new RestoreRequest.Time(untilMillis, "then")),
                List.of(1),
                Optional.of(clusterId),
                true);
        ClusterRestore.plan(node.disk(), CompactedTopic.DATA, bucket, request, RestorePoint.Workers.ONE, now)
                .run(now, now, bytes -> {});
        node.start();
        next.cluster.awaitReady();

        VirtualCluster.Collected read = read(next.cluster);
        long end = marks(next.cluster).highWatermark();
        written.tailMap(end)
                .forEach((offset, record) -> assertTrue(
                        record.acknowledgedMillis() >= untilMillis, "the restore ends before offset " + offset));
        NavigableMap<Long, Written> kept = new TreeMap<>(written.headMap(end));
        compare(kept, read, marks(next.cluster));
        if (goesOn) {
            machines = next;
            cluster = next.cluster;
            written = kept;
            erased.clear();
        }
        return true;
    }

    private void restoreTopic() {
        returnToArchive();
        note("delete the topic, and restore it");
        cluster.delete(TABLE.topic()).value();
        TopicRestore.Request request =
                new TopicRestore.Request(TABLE.topic(), TABLE.topic(), 0, TopicSettings.Change.NONE, false);
        cluster.poll("the restore", () -> {
            VirtualCluster.Answer<TopicRestore> answer =
                    cluster.askMetadataLeader("a restore", (leader, then) -> leader.restoreTopic(request, then));
            return !(answer.isRefused() && answer.refusal().retryMayHelp(true))
                    && answer.value().stage() == TopicRestore.Stage.DONE;
        });
        erased.clear();
        // The time in the status must be one at which the topic exists.
        awaitBackup();
    }

    private static Marks marks(VirtualCluster of) {
        return VirtualCluster.marks(of.leader(TABLE), TABLE);
    }

    private static VirtualCluster.Collected read(VirtualCluster of) {
        return of.read(
                of.lastingLeader(TABLE),
                TABLE,
                TransactionalWriter.committed(
                        new ReadSpec.From.Earliest(), false, Freshness.of(ReadConsistency.LEADER)));
    }

    private void checkReader() {
        VirtualCluster.Collected read = read(cluster);
        if (read.refusal != null) {
            note("a reader is refused: " + read.refusal.message());
            cluster.run(CheckedBucket.QUICK.passMillis());
            read = read(cluster);
        }
        if (read.refusal != null) {
            assertTrue(cluster.leader(TABLE).bucket != archive(), "the leader has the right bucket");
            assertEquals(Health.Level.DEGRADED, health().level(), () -> status().toString());
            return;
        }
        Set<Long> found = compare(written, read, marks(cluster));
        found.forEach(offset -> assertFalse(erased.contains(offset), "offset " + offset + " is back"));
        if (cluster.all().size() == 1) {
            written.keySet().stream().filter(offset -> !found.contains(offset)).forEach(erased::add);
        }
    }

    /** Returns the offsets that the reader has got. */
    private Set<Long> compare(NavigableMap<Long, Written> expected, VirtualCluster.Collected read, Marks marks) {
        assertNull(read.refusal);
        assertTrue(hadRetention || marks.lowWatermark() == 0, "the log is trimmed");
        Set<Long> found = new TreeSet<>();
        Set<String> foundKeys = new TreeSet<>();
        for (KeyedTopic.Stored stored : KeyedTopic.recordsOf(read.entries)) {
            Written record = expected.get(stored.offset());
            assertTrue(record != null && record.text().equals(stored.text()), "wrong at offset " + stored.offset());
            found.add(stored.offset());
            foundKeys.add(record.key());
        }
        Set<String> laterKeys = new TreeSet<>();
        expected.tailMap(marks.lowWatermark(), true).descendingMap().forEach((offset, record) -> {
            boolean isReplaced = !laterKeys.add(record.key());
            boolean isSpentTombstone = record.text().equals(record.key()) && !foundKeys.contains(record.key());
            assertTrue(
                    found.contains(offset) || (wasCompacted && (isReplaced || isSpentTombstone)),
                    "offset " + offset + " is missing");
        });
        return found;
    }
}
