/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.links.service.LinkApi;
import io.quorate.node.links.source.ModelSource;
import io.quorate.node.links.source.ModelSource.Kind;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.raft.Prng;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic;
import io.quorate.v1.PromoteLinkRequest;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Draws what happens on both sides of a link. {@code -Dstories=200} tries more, and {@code -Dstories.first} others. */
@Tag("tables")
@DisplayName("A link under faults on both sides")
class LinkStoriesTest {
    private static final int STEPS = 80;
    private static final List<String> TOPICS = List.of("orders", "table");

    private final LinkedCluster linked = new LinkedCluster();
    private final VirtualCluster cluster = linked.cluster;
    private final ModelSource source = linked.source;

    /** By partition and offset: each record that the source has ever committed. */
    private final Map<String, Map<Long, String>> everCommitted = new TreeMap<>();

    private Prng prng;
    private int values;

    private static LongStream stories() {
        long first = Long.getLong("stories.first", 0);
        return LongStream.range(first, first + Integer.getInteger("stories", 6));
    }

    @ParameterizedTest(name = "story {0}")
    @MethodSource("stories")
    @DisplayName("always has what it says, and its promotion leaves both sides equal:")
    void story(long seed) {
        prng = new Prng(seed);
        source.create("orders", 2);
        source.create("table", 1).settings.put("cleanup.policy", "compact");
        IntStream.range(0, 10).forEach(any -> changeSource());
        source.isDown = false;
        linked.create(request -> request).value();

        for (int step = 0; step < STEPS; step++) {
            IntStream.range(0, prng.nextInt(4)).forEach(any -> changeSource());
            cluster.run(prng.nextInt(400));
            if (prng.nextInt(10) == 0) {
                VirtualNode victim = cluster.node(1 + prng.nextInt(3));
                victim.crash();
                cluster.run(prng.nextInt(1_500));
                victim.start();
                cluster.awaitReady();
            }
            checkCopiedUntil(linked.describe());
        }
        promoteWithCrash();

        forEachPartition((topic, partition) -> {
            checkCopy(topic, partition, Long.MAX_VALUE);
            assertEquals(
                    source.log(topic, partition).next,
                    cluster.append(new TopicPartition(topic, partition), VirtualCluster.plain("here")).baseOffset);
        });
        source.groups.forEach((name, group) -> {
            Map<String, Long> expected = new TreeMap<>();
            group.positions.forEach((partition, position) -> expected.put(partition.toString(), position.offset()));
            assertEquals(expected, linked.offsets(name));
        });
    }

    private void changeSource() {
        String topic = TOPICS.get(prng.nextInt(TOPICS.size()));
        int partition = prng.nextInt(source.topics.get(topic).logs.size());
        ModelSource.Log log = source.log(topic, partition);
        switch (prng.nextInt(16)) {
            case 0, 1 -> log.add(Kind.OPEN, "k" + prng.nextInt(5), "v" + values++);
            case 2, 3, 4 -> log.endTransaction(prng.nextInt(2) == 0);
            case 5 -> log.elect();
            case 6 -> source.lostConnections++;
            case 7 -> source.isDown = prng.nextInt(4) == 0;
            case 8 -> {
                if (topic.equals("table")) {
                    log.clean();
                } else {
                    log.trim(prng.nextInt((int) log.stable() + 1));
                }
            }
            case 9, 10 ->
                source.commit("group-" + prng.nextInt(2), topic, partition, prng.nextInt((int) log.stable() + 1));
            case 11 -> source.topics.get("orders").grow(prng.nextInt(8) == 0 ? 1 : 0);
            default -> log.add(Kind.COMMITTED, "k" + prng.nextInt(5), "v" + values++);
        }
        remember(topic, partition);
    }

    private void remember(String topic, int partition) {
        everCommitted
                .computeIfAbsent(topic + "/" + partition, first -> new TreeMap<>())
                .putAll(linked.recordsAtSource(topic, partition));
    }

    private void forEachPartition(BiConsumer<String, Integer> check) {
        source.topics.forEach((name, topic) ->
                IntStream.range(0, topic.logs.size()).forEach(partition -> check.accept(name, partition)));
    }

    private void checkCopiedUntil(LinkDescription link) {
        for (LinkedTopic topic : link.getTopicsList()) {
            assertTrue(topic.getState() != LinkedTopic.State.STATE_HALTED, link::toString);
            if (topic.getState() != LinkedTopic.State.STATE_FOLLOWING) {
                continue;
            }
            List<ModelSource.Log> logs = source.topics.get(topic.getName()).logs;
            for (int partition = 0; partition < logs.size(); partition++) {
                if (partition < topic.getPartitionsCount()) {
                    checkCopy(topic.getName(), partition, link.getCopiedUntilMs());
                } else {
                    assertTrue(logs.get(partition).entries.stream()
                            .allMatch(entry -> entry.millis >= link.getCopiedUntilMs()));
                }
            }
        }
    }

    /** The copy has nothing else than committed records, and each that was written before the time and is still at the source. */
    private void checkCopy(String topic, int partition, long untilMillis) {
        SortedMap<Long, String> copy = linked.records(topic, partition);
        Map<Long, String> committed = everCommitted.getOrDefault(topic + "/" + partition, Map.of());
        copy.forEach((offset, value) ->
                assertEquals(committed.get(offset), value, topic + "/" + partition + " at " + offset));
        for (ModelSource.Entry entry : source.log(topic, partition).entries) {
            boolean counts = entry.kind == Kind.COMMITTED || entry.kind == Kind.OPEN;
            assertTrue(
                    !counts || entry.millis >= untilMillis || copy.containsKey(entry.offset),
                    () -> topic + "/" + partition + " lacks offset " + entry.offset);
        }
    }

    /** The source may have trimmed records before their copy, which the checks of this story allow. */
    private void promoteWithCrash() {
        source.isDown = false;
        forEachPartition((topic, partition) -> {
            source.log(topic, partition).endTransaction(true);
            remember(topic, partition);
        });
        VirtualNode victim = cluster.metadataLeader();
        VirtualCluster.valueOf(victim.api().service(LinkApi.class))
                .promote(
                        PromoteLinkRequest.newBuilder()
                                .setLink(LinkedCluster.LINK)
                                .setAcceptDifferences(true)
                                .build(),
                        lost -> {});
        cluster.run(prng.nextInt(2_000));
        victim.crash();
        victim.start();
        cluster.awaitReady();
        linked.promote(request -> request.setAcceptDifferences(true));
    }
}
