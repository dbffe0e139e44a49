/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.archive;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.ReadOnlyBucket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The archive of a server")
class NodeArchiveTest {
    @Test
    @DisplayName("shows the compactor that its bucket is read-only, so that a rehearsal fetches no packs")
    void staysReadOnly(@TempDir Path root) {
        ArchiveConfig config = ArchiveConfig.of(
                        NodeConfigLoader.effective(Optional.empty(), Map.of(), List.of("archive.url=" + root)))
                .orElseThrow();
        Bucket readOnly = new ReadOnlyBucket(Buckets.open(config, Map.of()));

        try (NodeArchive archive = new NodeArchive(config, "test-", readOnly, Assertions::fail)) {
            assertInstanceOf(ReadOnlyBucket.class, archive.setup().bucket());
        }
    }
}
