/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.fake.FakeCluster;
import io.quorate.client.internal.net.ClientLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A client that is closed while a name resolver's thread starts its connection")
@Timeout(60)
class CloseWhileConnectingTest {
    /** A channel's log is the only place where a test can hold that thread. */
    private final Logger channelLog = Logger.getLogger("io.grpc.ChannelLogger");

    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @Test
    @DisplayName("keeps its loop for that thread for a second, and then ends without it")
    void waitsForResolver() {
        try (FakeCluster cluster = new FakeCluster(1, 1)) {
            holdResolverOf(cluster.node(1).address());
            Duration closing;
            // The loop starts the connection itself if the name is resolved while the loop still works in the channel.
            do {
                closing = connectAndClose(cluster);
            } while (!held.isDone() && !Thread.currentThread().isInterrupted());

            assertTrue(closing.toMillis() >= 1_000, closing::toString);
        } finally {
            released.complete(null);
            channelLog.setLevel(null);
            channelLog.setFilter(null);
        }
    }

    /** Tests of other addresses run meanwhile. */
    private void holdResolverOf(String address) {
        channelLog.setFilter(line -> {
            boolean isResolved = line.getMessage().contains(address + ")] Resolved address");
            if (isResolved && !ClientLoop.isAnyCurrent() && held.complete(null)) {
                released.join();
            }
            return false;
        });
        channelLog.setLevel(Level.FINEST);
    }

    /** Returns how long the closing took. */
    private Duration connectAndClose(FakeCluster cluster) {
        QuorateClient client = QuorateClient.connect(cluster.uri(1));
        CompletableFuture.anyOf(
                        held,
                        client.asyncAdmin().describeTopic(FakeCluster.TOPIC).thenRun(() -> {}))
                .join();
        long start = System.nanoTime();
        client.close();
        return Duration.ofNanos(System.nanoTime() - start);
    }
}
