/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.links.source.SourceCalls.Cluster;
import io.quorate.node.links.source.SourceCalls.Leader;
import io.quorate.node.links.source.SourceCalls.Partition;
import io.quorate.node.links.source.SourceCalls.Target;
import io.quorate.node.links.source.SourceCalls.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nobody polls here, so nothing connects. */
@DisplayName("Before it connects, a call to a source")
class EarlyRefusalsTest {
    private static final Address ALLOWED = new Address("127.0.0.1", 9092);
    private static final Partition PARTITION = new Partition("orders", 0);

    private final KnownBrokers brokers = new KnownBrokers();
    private Connections connections;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("old.properties"), "bootstrap.servers=" + ALLOWED);
        connections = new Connections(SourceFile.read(file), brokers::lose);
        brokers.learn("old", Map.of(1, ALLOWED, 2, new Address("127.0.0.1", 9093)), ALLOWED);
    }

    @AfterEach
    void close() {
        connections.close();
    }

    @Test
    @DisplayName("refuses an address that the file does not allow, and names the entry")
    void forbidden() {
        assertTrue(fetchFrom(new Leader(2, 0, 0)).contains("add 127.0.0.1:9093 to the key allow"));
    }

    @Test
    @DisplayName("refuses a leader from before a lost connection")
    void outdated() {
        brokers.lose(ALLOWED);

        assertTrue(fetchFrom(new Leader(1, 0, 0)).contains("NOT_LEADER"));
    }

    @Test
    @DisplayName("refuses to list groups while a coordinator is offline")
    void offlineCoordinator() {
        Topic offsets = new Topic("__consumer_offsets", "", true, List.of(new Leader(-1, 4, 0)));
        TopicCalls.Description source =
                new TopicCalls.Description(new Cluster("old", Map.of(offsets.name(), offsets)), Set.of(1), ALLOWED);

        CompletableFuture<Void> listed = new GroupCalls(connections, brokers, 0, Set.of("orders")).listSurely(source);

        assertTrue(listed.isCompletedExceptionally());
        Refusal refusal = RefusedException.refusalOf(assertThrows(CompletionException.class, listed::join));
        assertEquals(Reason.SOURCE_UNAVAILABLE, refusal.reason());
        assertTrue(refusal.message().contains("__consumer_offsets/0 has no leader"), refusal.message());
    }

    private String fetchFrom(Leader leader) {
        return new PartitionCalls(connections, brokers, 0)
                .fetch(Map.of(new Target(PARTITION, "", leader), 0L), 1, 0)
                .getNow(Map.of())
                .toString();
    }
}
