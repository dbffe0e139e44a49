/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.ClusterView.ReplicaRole;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.node.virtual.VirtualNode;
import io.quorate.node.virtual.links.ModelSource.Kind;
import io.quorate.raft.RaftConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A linked partition whose batches wait for their commit")
class EarlyFetchTest {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final int RECORDS_PER_FETCH = 8;

    /** A leader has only one record uncommitted, so the records of a fetch take several commits. */
    private static final RaftConfig RAFT = new RaftConfig(20, 3, 64 << 10, 256 << 10, 8, 10 << 10, 64 << 10);

    private final LinkedCluster linked = new LinkedCluster(new VirtualCluster(3, RAFT));
    private final VirtualCluster cluster = linked.cluster;

    /** For each fetch, how far it began beyond the committed end. */
    private final List<Long> leads = new ArrayList<>();

    private int batchesUntilRefusal = Integer.MAX_VALUE;

    @BeforeEach
    void follow() {
        // The nodes then have room for two fetches.
        linked.source.create("orders", 1).settings.put("max.message.bytes", "10000");
        cluster.all().forEach(node -> node.sources()
                .node()
                .factory()
                .limitBytes((name, bytes) -> bytes > 0 && batchesUntilRefusal-- == 0
                        ? Optional.of(Refusal.of(Reason.DISK_FULL, "the namespace is full"))
                        : Optional.empty()));
        linked.follow();
        linked.source.onFetch = offsets -> offsets.forEach(offset -> leads.add(offset - committedEnd()));
    }

    private long committedEnd() {
        return cluster.all().stream()
                .mapToLong(node -> VirtualCluster.marks(node, ORDERS).highWatermark())
                .max()
                .orElseThrow();
    }

    private void write(int records) {
        IntStream.range(0, records)
                .forEach(number -> linked.source.log("orders", 0).add(Kind.COMMITTED, "k" + number, "x".repeat(8_200)));
    }

    private void copy(int records) {
        write(records);
        linked.awaitCopied();
        linked.assertEqual("orders", 0);
    }

    private long longestLead() {
        return leads.stream().mapToLong(lead -> lead).max().orElseThrow();
    }

    @Test
    @DisplayName("fetches once more meanwhile, if the source has more")
    void fetchesEarly() {
        copy(5 * RECORDS_PER_FETCH);

        assertEquals(RECORDS_PER_FETCH, longestLead(), leads::toString);
    }

    @Test
    @DisplayName("does not fetch meanwhile at the end of the source")
    void atEnd() {
        copy(RECORDS_PER_FETCH);

        assertEquals(0, longestLead(), leads::toString);
    }

    @ParameterizedTest(name = "if a disk operation takes {0} ms")
    @ValueSource(ints = {0, 20})
    @DisplayName("drops its early fetch when one of them is refused, and leaves no hole")
    void refused(int diskMillis) {
        cluster.all().forEach(node -> node.slowDisk(diskMillis * 1_000_000L));
        batchesUntilRefusal = RECORDS_PER_FETCH / 2;

        copy(5 * RECORDS_PER_FETCH);

        assertTrue(batchesUntilRefusal < 0 && leads.stream().anyMatch(lead -> lead > 0), leads::toString);
    }

    @Test
    @DisplayName("drops its early fetch when an election has taken those batches, even if it leads again by then")
    void lost() {
        cluster.awaitLastingLeaders();
        VirtualNode leader = linked.leader(ORDERS);
        List<Runnable> early = new ArrayList<>();
        linked.source.onFetch =
                offsets -> linked.source.deliverFetch = offsets.contains(0L) ? Runnable::run : early::add;
        cluster.network().isolate(leader.id());
        write(2 * RECORDS_PER_FETCH);
        cluster.await("the early fetch", () -> !early.isEmpty());
        linked.source.mayRead = false;
        cluster.await("another leader", () -> cluster.all().stream().anyMatch(node -> node != leader && isLeader(node)));
        cluster.run(1_000);
        cluster.network().heal(leader.id());
        cluster.awaitLastingLeaders();
        assertTrue(isLeader(leader));
        cluster.run(1_000);

        early.forEach(Runnable::run);
        cluster.run(1_000);

        assertEquals(0, committedEnd());
        linked.source.onFetch = offsets -> linked.source.deliverFetch = Runnable::run;
        linked.source.mayRead = true;
        linked.awaitCopied();
        linked.assertEqual("orders", 0);
    }

    private static boolean isLeader(VirtualNode node) {
        return node.api().view().localGroups().stream()
                .anyMatch(group -> group.topic().equals("orders") && group.role() == ReplicaRole.LEADER);
    }
}
