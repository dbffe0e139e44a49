/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.base.Manifest;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A tiered topic")
class TieringTest {

    private static final TopicPartition TABLE = CompactedTopic.TABLE;

    /** Keeps no sealed segment, and seals after a second. */
    private static final TopicSettings EAGER = TopicSettings.DEFAULT
            .with(TopicSetting.REMOTE_STORAGE_ENABLE, true)
            .with(TopicSetting.LOCAL_RETENTION_MS, 0L)
            .with(TopicSetting.SEGMENT_MS, 1_000L);

    private ArchivedCluster archived;
    private VirtualCluster cluster;
    private CompactedTopic topic;

    private void create(int nodes, TopicSettings settings) {
        archived = new ArchivedCluster(nodes);
        cluster = archived.cluster;
        topic = new CompactedTopic(cluster, settings);
    }

    private <T> void alter(TopicSetting<T> setting, T value) {
        cluster.alter(TABLE.topic(), TopicSettings.Change.NONE.with(setting, value), 0)
                .value();
    }

    /** Each takes 1 kB, so about 250 fill a segment. */
    private void write(int records) {
        topic.overwrite(20, records / 20);
    }

    private Manifest manifest() {
        return topic.base(topic.leader()).manifest();
    }

    private void awaitOnAll(String what, Predicate<VirtualNode> condition) {
        topic.await(
                what, () -> topic.replicas().stream().filter(VirtualNode::isUp).allMatch(condition));
    }

    /** A manifest, a snapshot and one segment are left. */
    private void awaitAllRemote() {
        awaitOnAll("all records to leave the disks", node -> {
            Manifest held = topic.base(node).manifest();
            return held.floor() == topic.nextOffset()
                    && held.remoteBytes() == held.bytes()
                    && node.disk().list(topic.baseDirectory()).size() <= 2
                    && topic.segments(node) == 1;
        });
    }

    private void awaitAllLocal() {
        awaitOnAll(
                "all packs to be local",
                node -> topic.base(node).isWhole()
                        && topic.base(node).floor() > 0
                        && topic.base(node).manifest().remoteBytes() == 0);
    }

    private void assertAllRecords() {
        topic.assertEqualTables();
        assertEquals(topic.nextOffset(), topic.rows(topic.leader()).size());
    }

    @Test
    @DisplayName("leaves the disks, and comes back to all replicas when tiering is switched off")
    void offAgain() {
        create(3, EAGER);
        write(1_000);
        awaitAllRemote();
        assertFalse(manifest().packs().isEmpty());

        alter(TopicSetting.REMOTE_STORAGE_ENABLE, false);
        awaitAllLocal();

        archived.bucket.trouble = ArchiveTrouble.Kind.ABSENT;
        assertAllRecords();
    }

    @Test
    @DisplayName("keeps the bytes of its local retention on the disks")
    void localBytes() {
        create(
                1,
                TopicSettings.DEFAULT
                        .with(TopicSetting.REMOTE_STORAGE_ENABLE, true)
                        .with(TopicSetting.LOCAL_RETENTION_BYTES, 500_000L));
        write(1_600);
        cluster.run(20_000);

        long localRecords = topic.nextOffset() - manifest().floor();
        assertTrue(localRecords >= 480 && localRecords < 800, localRecords + " records");
    }
}
