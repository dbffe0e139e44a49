/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.fake.FakeCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("sockets")
@DisplayName("A caller that waits for the client's thread")
@Timeout(120)
class ClientLoopTest {
    @Test
    @DisplayName("gets an exception when a bug ends the task")
    void taskThatThrows() {
        ClientLoop loop = new ClientLoop();

        QuorateException error = assertThrows(
                QuorateException.class,
                () -> loop.await(loop.call(() -> {
                    throw new IllegalStateException("broken");
                })));

        assertEquals("INTERNAL", error.reason());
        assertInstanceOf(IllegalStateException.class, error.getCause());
        loop.shutdown();
    }

    @Test
    @DisplayName("gets an exception when the thread has ended")
    void endedLoop() {
        ClientLoop loop = new ClientLoop();
        CompletableFuture<String> never = new CompletableFuture<>();
        loop.shutdown();

        QuorateException error = assertThrows(QuorateException.class, () -> loop.await(never));

        assertEquals("UNAVAILABLE", error.reason());
        assertTrue(error.getMessage().contains("closed"), error.getMessage());
    }

    @Test
    @DisplayName("gets an exception when another thread closes the client")
    void clientClosedMeanwhile() throws Exception {
        try (FakeCluster cluster = new FakeCluster(1, 1)) {
            synchronized (cluster) {
                cluster.node(1).mute = true;
            }
            QuorateClient client = QuorateClient.connect(new ClientConfig(
                    HostAndPort.parseUri(cluster.uri()),
                    Duration.ofMinutes(10),
                    Duration.ofMillis(5),
                    Duration.ofMillis(50)));
            CompletableFuture<Object> call =
                    CompletableFuture.supplyAsync(() -> client.admin().tail(FakeCluster.TOPIC, 0));
            cluster.awaitRequests("DescribeCluster@1", 1);

            client.close();

            ExecutionException error = assertThrows(ExecutionException.class, () -> call.get(60, TimeUnit.SECONDS));
            assertEquals(
                    "UNAVAILABLE",
                    assertInstanceOf(QuorateException.class, error.getCause()).reason());
        }
    }

    @Test
    @DisplayName("gets an exception when a bug ends a later task that should have answered")
    void lostTask() {
        ClientLoop loop = new ClientLoop();
        CompletableFuture<String> now = new CompletableFuture<>();
        CompletableFuture<String> later = new CompletableFuture<>();

        new LoopTasks(loop, now::completeExceptionally).execute(ClientLoopTest::fail);
        new LoopTasks(loop, later::completeExceptionally).schedule(1, ClientLoopTest::fail);

        assertEquals(
                "INTERNAL",
                assertThrows(QuorateException.class, () -> loop.await(now)).reason());
        assertEquals(
                "INTERNAL",
                assertThrows(QuorateException.class, () -> loop.await(later)).reason());
        loop.shutdown();
    }

    private static void fail() {
        throw new IllegalStateException("broken, as this test wants it");
    }
}
