/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static io.quorate.node.virtual.links.LinkedCluster.stateOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.links.source.ModelSource;
import io.quorate.node.links.source.ModelSource.Kind;
import io.quorate.node.virtual.VirtualCluster;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic.State;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A link whose source's log ends in a hole")
class StalledPartitionTest {
    private static final String TROUBLE =
            "table/0: the source sends nothing from offset 1 on, though its log ends at 2";

    private final LinkedCluster linked = new LinkedCluster(new VirtualCluster(1));
    private final ModelSource source = linked.source;
    private final ModelSource.Log table = source.create("table", 1).logs.get(0);

    @BeforeEach
    void endWithTombstone() {
        source.topics.get("table").settings.put("cleanup.policy", "compact");
        source.cleansLastOffset = true;
        table.append("a");
        table.add(Kind.COMMITTED, "gone", "");
    }

    private void awaitHalt() {
        LinkDescription link = linked.await("the halt", now -> stateOf(now, "table") == State.STATE_HALTED);
        assertTrue(link.getTroublesList().toString().contains(TROUBLE), link::toString);
    }

    @Test
    @DisplayName("halts before the hole, and is promoted only with its differences")
    void halts() {
        table.expireTombstones(Long.MAX_VALUE);
        linked.create(request -> request);

        awaitHalt();

        assertTrue(linked.obstacles().contains(TROUBLE));
        linked.promote(request -> request.setAcceptDifferences(true));
        assertEquals(Map.of(0L, "a"), linked.records("table", 0));
    }

    @Test
    @DisplayName("goes on once the source has got a record")
    void goesOn() {
        table.expireTombstones(Long.MAX_VALUE);
        linked.create(request -> request);
        awaitHalt();

        table.append("b");

        linked.await("the end", now -> stateOf(now, "table") == State.STATE_FOLLOWING);
        assertEquals(Map.of(0L, "a", 2L, "b"), linked.records("table", 0));
        assertEquals(List.of(), linked.describe().getTroublesList());
    }

    @Test
    @DisplayName("follows on after a lost connection if it has copied the last record before the cleaner came")
    void copiedBefore() {
        linked.follow();

        table.expireTombstones(Long.MAX_VALUE);
        source.lostConnections++;
        linked.cluster.run(1_000);

        linked.awaitCopied();
        assertEquals(State.STATE_FOLLOWING, stateOf(linked.describe(), "table"));
        assertEquals(List.of(), linked.describe().getTroublesList());
    }

    @Test
    @DisplayName("halts that topic alone, and keeps it halted, while others fill each fetch")
    void besideBusyTopic() {
        table.expireTombstones(Long.MAX_VALUE);
        source.create("busy", 24).logs.forEach(log -> IntStream.range(0, 200).forEach(any -> log.append("x")));
        source.fetchBytes = 1;
        source.oneWayMillis = 200;
        linked.create(request -> request);

        awaitHalt();

        for (int step = 0; step < 100; step++) {
            linked.cluster.run(100);
            LinkDescription link = linked.describe();
            assertEquals(State.STATE_HALTED, stateOf(link, "table"));
            assertEquals(State.STATE_COPYING, stateOf(link, "busy"));
            assertEquals(1, link.getTroublesCount(), link::toString);
        }
    }
}
