/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.TopicPartition;
import io.quorate.node.links.service.LinkApi;
import io.quorate.node.virtual.VirtualCluster.Answer;
import io.quorate.node.virtual.VirtualGroup;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.raft.Prng;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic.State;
import io.quorate.v1.PromoteLinkRequest;
import io.quorate.v1.ReverseLinkRequest;
import io.quorate.v1.ReverseLinkResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Draws what an operator does to two clusters, while producers try both. Odd stories have forced promotions. {@code -Dstories=200}
 * tries more, and {@code -Dstories.first} others.
 */
@Tag("tables")
@DisplayName("A standby whose operator runs any command on any side, and is interrupted")
class SwitchStoriesTest {
    private static final int STEPS = 40;
    private static final String GROUP = "billing";

    private final TwoRegions regions = new TwoRegions();
    private final List<LinkedCluster> sides = List.of(regions.east, regions.west);

    /** The records that either cluster has acknowledged. */
    private final Map<TopicPartition, Map<Long, String>> acknowledged = new TreeMap<>();

    private Prng prng;
    private boolean mayForce;
    private int values;

    /** From a forced promotion until a reversal is done. */
    private boolean mayHaveTwoWriters;

    /** The offsets that the group may have: that of the last acknowledged commit, and those of later attempts. */
    private final Set<Long> commits = new TreeSet<>(Set.of(0L));

    private static LongStream stories() {
        long first = Long.getLong("stories.first", 0);
        return LongStream.range(first, first + Integer.getInteger("stories", 6));
    }

    @ParameterizedTest(name = "story {0}")
    @MethodSource("stories")
    @DisplayName("has one writer, gives no offset twice, and loses no record unsaved:")
    void story(long seed) {
        prng = new Prng(seed);
        mayForce = seed % 2 == 1;
        TwoRegions.PARTITIONS.forEach(partition -> acknowledged.put(partition, new TreeMap<>()));
        new VirtualGroup(regions.east.cluster, GROUP)
                .commit(TwoRegions.ORDERS, 0)
                .value();
        regions.link();

        for (int step = 0; step < STEPS; step++) {
            produce();
            act(sides.get(prng.nextInt(2)));
            regions.run(prng.nextInt(300));
            for (LinkedCluster side : sides) {
                side.cluster.all().forEach(node -> assertNull(node.fatal()));
                side.find().ifPresent(link -> link.getTopicsList()
                        .forEach(topic -> assertNotEquals(State.STATE_HALTED, topic.getState(), link::toString)));
            }
        }

        check(finish());
    }

    private void produce() {
        TopicPartition partition = TwoRegions.PARTITIONS.get(prng.nextInt(TwoRegions.PARTITIONS.size()));
        int writers = 0;
        for (LinkedCluster side : sides) {
            String value = "v" + values++;
            OptionalLong offset = TwoRegions.write(side, partition, value);
            if (offset.isPresent()) {
                writers++;
                assertNull(acknowledged.get(partition).put(offset.getAsLong(), value), "a second record at " + offset);
                if (partition.equals(TwoRegions.ORDERS)) {
                    commit(side, offset.getAsLong() + 1);
                }
            }
        }
        assertTrue(writers < 2 || mayHaveTwoWriters, "two writers");
    }

    private void commit(LinkedCluster side, long offset) {
        if (!new VirtualGroup(side.cluster, GROUP)
                .commit(TwoRegions.ORDERS, offset)
                .isRefused()) {
            commits.clear();
        }
        commits.add(offset);
    }

    private void act(LinkedCluster side) {
        Optional<LinkDescription> link = side.find();
        switch (prng.nextInt(12)) {
            case 0 -> crash(side, side.cluster.node(1 + prng.nextInt(3)));
            case 1 -> regions.isCut = prng.nextInt(3) == 0;
            case 2 -> force(side, link);
            case 3 -> create(side, link);
            case 4 -> {
                // A standby may be promoted like this only after its operator has stopped the producers.
                boolean isHarmless = link.isEmpty() || link.get().getFenced();
                side.tryPromotion(request -> request.setDryRun(!isHarmless));
            }
            case 5 -> {
                // A promoted link may be deleted, which gives up the way back.
                if (link.isPresent() && !link.get().getPromoted() && hasAllTopics(side)) {
                    assertTrue(side.delete().isRefused());
                }
            }
            case 6 -> link.ifPresent(found -> interruptReversal(side, found));
            default -> {
                TwoRegions.Command command =
                        prng.nextInt(2) == 0 ? regions.reverse(side) : regions.reverseAndKeep(side);
                for (int steps = 1 + prng.nextInt(5); steps > 0 && !finishesNow(command); steps--) {
                    produce();
                }
            }
        }
    }

    /** The wrong side gets a link only while the other has no topic, because it copies them all anew. The operator deletes it. */
    private void create(LinkedCluster side, Optional<LinkDescription> before) {
        side.create(request -> request.setDryRun(!hasAllTopics(side)));
        if (before.isEmpty() && side.find().isPresent()) {
            regions.run(prng.nextInt(2_000));
            assertEquals(List.of(), side.describe().getTopicsList());
            assertTrue(side.delete().value());
        }
    }

    private boolean finishesNow(TwoRegions.Command command) {
        boolean isDone = command.step();
        mayHaveTwoWriters &= !isDone;
        return isDone;
    }

    private static boolean hasAllTopics(LinkedCluster side) {
        return side.cluster.metadataLeader().api().topics().size() == 2;
    }

    private void crash(LinkedCluster side, VirtualNode victim) {
        victim.crash();
        regions.run(prng.nextInt(1_500));
        victim.start();
        side.cluster.awaitReady();
    }

    /** Sends a request, and crashes the node that works on it. */
    private void interrupt(LinkedCluster side, int withinMillis, Consumer<LinkApi> request) {
        VirtualNode leader = side.cluster.metadataLeader();
        leader.api().service(LinkApi.class).ifOkOrElse(request, refusal -> {});
        regions.run(prng.nextInt(withinMillis));
        crash(side, leader);
    }

    private void force(LinkedCluster side, Optional<LinkDescription> link) {
        if (mayForce && link.isPresent() && hasAllTopics(side)) {
            mayHaveTwoWriters = true;
            PromoteLinkRequest request = PromoteLinkRequest.newBuilder()
                    .setLink(LinkedCluster.LINK)
                    .setForce(true)
                    .build();
            interrupt(side, 60, links -> links.promote(request, lost -> {}));
        }
    }

    private void interruptReversal(LinkedCluster side, LinkDescription link) {
        Answer<ReverseLinkResponse> state = regions.reverse(side).askSource(link);
        if (!state.isRefused() && state.value().getFenced() && !link.getPromoted()) {
            PromoteLinkRequest request = PromoteLinkRequest.newBuilder()
                    .setLink(LinkedCluster.LINK)
                    .setFence(TwoRegions.fence(link))
                    .build();
            interrupt(side, 2_500, links -> links.promote(request, lost -> {}));
        } else {
            ReverseLinkRequest request =
                    ReverseLinkRequest.newBuilder().setLink(link).build();
            interrupt(regions.other(side), 400, links -> links.reverse(request, lost -> {}));
        }
    }

    /** Ends the faults, and runs one reversal to its end. Returns the cluster that takes the writes. */
    private LinkedCluster finish() {
        regions.isCut = false;
        LinkedCluster first = sides.get(prng.nextInt(2));
        boolean isPossible = first.find().filter(link -> !link.getFenced()).isPresent()
                && regions.other(first).find().stream().allMatch(link -> link.getFenced() || link.getPromoted());
        LinkedCluster writer = isPossible ? first : regions.other(first);
        regions.reverse(writer).finish();
        regions.awaitCopied(regions.other(writer));
        return writer;
    }

    private void check(LinkedCluster writer) {
        LinkedCluster standby = regions.other(writer);
        acknowledged.forEach((partition, records) -> {
            SortedMap<Long, String> written = writer.records(partition.topic(), partition.partition());
            SortedMap<Long, String> copied = standby.records(partition.topic(), partition.partition());
            records.forEach((offset, value) -> {
                assertEquals(value, written.getOrDefault(offset, regions.saved.contains(value) ? value : "lost"));
                assertEquals(value, copied.getOrDefault(offset, value));
            });
            // Only a record that a forced promotion has lost, and that was kept, is on one side.
            written.values().removeAll(regions.saved);
            copied.values().removeAll(regions.saved);
            assertEquals(written, copied);
            assertFalse(TwoRegions.write(standby, partition, "refused").isPresent());
            assertFalse(records.containsKey(TwoRegions.append(writer, partition, "last")));
        });
        assertEquals(writer.offsets(GROUP), standby.offsets(GROUP));
        if (!mayForce) {
            assertEquals(Set.of(), regions.saved);
            assertTrue(commits.contains(writer.offsets(GROUP).get("orders/0")), commits::toString);
        }
    }
}
