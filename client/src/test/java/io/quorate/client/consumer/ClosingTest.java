/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import static io.quorate.client.consumer.ScriptedCoordinator.grant;
import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.ReaderConfig.Position;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("sockets")
@DisplayName("Closing members from another thread")
class ClosingTest extends ConsumerFixture {
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    @AfterEach
    void release() {
        released.complete(null);
    }

    private static CompletableFuture<Void> inThread(Runnable task) {
        return CompletableFuture.runAsync(task, work -> new Thread(work).start());
    }

    /** Returns when the member's handler is at the second record. It stays there until it is released. */
    private GroupConsumer busyMember(QuorateClient of, ConsumerConfig settings) {
        append(0, 2);
        coordinator.assign(grant(0, 7));
        GroupConsumer member = of.consumer("billing", TOPIC, settings);
        CompletableFuture<Void> entered = new CompletableFuture<>();
        inThread(() -> member.run(record -> {
            if (record.offset() == 1) {
                entered.complete(null);
                released.join();
            }
        }));
        entered.join();
        return member;
    }

    @ParameterizedTest(name = "of the whole client: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("waits for a handler that takes longer than a request may, and commits its record")
    void slowHandler(boolean whole) {
        Duration request = Duration.ofSeconds(2);
        try (QuorateClient own =
                QuorateClient.connect(ClientConfig.of(cluster.uri()).withRequestTimeout(request))) {
            GroupConsumer member = busyMember(own, config);

            CompletableFuture<Void> closing = inThread(whole ? own::close : member::close);

            assertThrows(TimeoutException.class, () -> closing.get(request.toMillis() + 300, TimeUnit.MILLISECONDS));
            released.complete(null);
            closing.join();
            assertEquals(List.of("commit 0@2", "leave"), coordinator.events);
        }
    }

    @Test
    @DisplayName("reports a handler that outlasts the timeout, commits the earlier records, and does not hand over")
    void abandonedByClient() throws Exception {
        busyMember(client, config);

        QuorateException error = assertThrows(QuorateException.class, () -> client.close(Duration.ZERO));

        assertTrue(error.getMessage().contains("[orders/0] was closed while its handler"), error.getMessage());
        assertEquals(List.of("commit 0@1"), coordinator.events);
    }

    @Test
    @DisplayName("reports a handler that outlasts the processing timeout")
    void abandonedByConsumer() {
        GroupConsumer member = busyMember(client, config.withProcessingTimeout(Duration.ofMillis(500)));

        assertEquals(
                Kind.DEADLINE_EXCEEDED,
                assertThrows(QuorateException.class, member::close).kind());
    }

    /** A program whose handler ends the process, and whose shutdown hook closes the member. */
    static final class Exiting {
        static final int CODE = 42;

        public static void main(String[] arguments) {
            GroupConsumer member = QuorateClient.connect(arguments[0])
                    .consumer("billing", TOPIC, ConsumerConfig.DEFAULT.withStart(Position.earliest()));
            Runtime.getRuntime().addShutdownHook(new Thread(member::close));
            member.run(record -> System.exit(CODE));
        }
    }

    @Test
    @DisplayName("does not wait for a handler that is ending the process, and commits nothing of it")
    void handlerExits() throws Exception {
        append(0, 1);
        coordinator.assign(grant(0, 7));
        Process program = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Exiting.class.getName(),
                        cluster.uri())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            assertTrue(program.waitFor(30, TimeUnit.SECONDS), "the hook still waits for the handler");
            assertEquals(Exiting.CODE, program.exitValue());
            assertFalse(coordinator.events.contains("commit 0@1"), coordinator.events::toString);
        } finally {
            program.destroyForcibly();
        }
    }

    @Test
    @DisplayName("lets an idle member leave while the handler of another one runs")
    void notHeldUp() throws Exception {
        busyMember(client, config);
        for (int i = 0; i < 5; i++) {
            client.consumer("idle-" + i, TOPIC, config);
        }

        CompletableFuture<Void> closing = inThread(client::close);

        cluster.awaitRequests("leave", 5);
        released.complete(null);
        closing.join();
    }

    @ParameterizedTest(name = "with a commit in the listener: {0}")
    @ValueSource(booleans = {false, true})
    @DisplayName("keeps one timeout for all of them if the coordinator is gone")
    void silentCoordinator(boolean listenerCommits) {
        append(0, 2);
        coordinator.assign(grant(0, 7));
        ConsumerConfig settings = listenerCommits ? committingWhenRevoked(config) : config;
        // If each of these had a timeout of its own, the test would reach its deadline.
        for (int i = 0; i < 70; i++) {
            read(client.consumer("group-" + i, TOPIC, settings.withMaxPollRecords(1)), 2);
        }
        cluster.node(3).kill();

        CompletableFuture<Void> closing = inThread(() -> client.close(Duration.ofSeconds(1)));

        ExecutionException end = assertThrows(ExecutionException.class, () -> closing.get(60, TimeUnit.SECONDS));
        assertInstanceOf(QuorateException.class, end.getCause());
    }
}
