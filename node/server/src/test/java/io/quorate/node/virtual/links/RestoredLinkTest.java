/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.virtual.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.internal.v1.ChangeLinksCommand;
import io.quorate.internal.v1.StoredLink;
import io.quorate.node.archive.restore.ClusterRestore;
import io.quorate.node.archive.restore.RestorePoint;
import io.quorate.node.archive.restore.RestoreRequest;
import io.quorate.node.links.source.ModelSource;
import io.quorate.node.virtual.ArchivedCluster;
import io.quorate.node.virtual.VirtualCluster;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A restored link")
class RestoredLinkTest {
    private static final Path DATA = Path.of("/data");

    private final ArchivedCluster archived = ArchivedCluster.stopped(1);
    private final VirtualCluster cluster = archived.cluster;
    private final LinkedCluster linked = new LinkedCluster(cluster);
    private final ModelSource.Log orders =
            linked.source.create("orders", 1).logs.get(0);

    /** The source deletes both records by mistake, and its group goes on. */
    @BeforeEach
    void restoreAfterMistake() {
        orders.append("a", "b");
        linked.source.commit("billing", "orders", 0, 1);
        linked.follow();
        archived.awaitReceipt();
        cluster.node(1).kill();
        cluster.node(1).loseDisk();
        orders.append("c");
        orders.trim(2);
        linked.source.commit("billing", "orders", 0, 3);

        long nowMillis = cluster.currentTimeMillis();
        RestoreRequest request =
                new RestoreRequest(Optional.empty(), Optional.empty(), List.of(1), Optional.empty(), false);
        ClusterRestore.plan(cluster.node(1).disk(), DATA, archived.bucket, request, RestorePoint.Workers.ONE, nowMillis)
                .run(1, nowMillis, bytes -> {});
        archived.start();
        cluster.run(10_000);
    }

    @Test
    @DisplayName("is paused and says so, and only force promotes it, with the restored records and offsets")
    void paused() {
        assertTrue(linked.create(request -> request).value().getCreated());
        assertTrue(linked.awaitTrouble("a restore has paused the link").getPaused());
        assertTrue(linked.tryPromotion(request -> request).isRefused());

        linked.promote(request -> request.setForce(true));

        assertEquals(Map.of(0L, "a", 1L, "b"), linked.records("orders", 0));
        assertEquals(Map.of("orders/0", 1L), linked.offsets("billing"));
        assertFalse(linked.describe().getPaused());
    }

    @Test
    @DisplayName("follows its source again once it is resumed, which has the bytes of feature level 5")
    void resumed() {
        linked.resume();
        linked.awaitTrims();

        assertEquals(Map.of(2L, "c"), linked.records("orders", 0));
        assertEquals(Map.of("orders/0", 3L), linked.offsets("billing"));
        HexFormat hex = HexFormat.of();
        assertEquals(
                "7001",
                hex.formatHex(StoredLink.newBuilder().setPaused(true).build().toByteArray()));
        assertEquals(
                "42016c",
                hex.formatHex(
                        ChangeLinksCommand.newBuilder().setEndPause("l").build().toByteArray()));
    }
}
