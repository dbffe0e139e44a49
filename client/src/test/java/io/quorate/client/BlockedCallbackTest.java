/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static io.quorate.client.fake.FakeCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("A callback that waits")
class BlockedCallbackTest extends ProducerFixture {
    /** Returns the result or the exception of the call. */
    private static Object inCallback(Producer producer, Callable<?> call) throws Exception {
        CompletableFuture<Object> outcome = new CompletableFuture<>();
        producer.send(record("trigger"), (result, error) -> {
            try {
                outcome.complete(call.call());
            } catch (Exception e) {
                outcome.complete(e);
            }
        });
        return outcome.get(60, TimeUnit.SECONDS);
    }

    @Test
    @DisplayName("for an unfinished future of its client gets an exception, and the client goes on")
    void joins() throws Exception {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        PartitionWriter writer = client.writer(TOPIC, 0, ProducerConfig.DEFAULT);
        Map<String, Callable<?>> waits = Map.of(
                "join", () -> producer.send(record("a")).join(),
                "get", () -> producer.send(record("a")).get(),
                "get with a timeout", () -> producer.send(record("a")).get(1, TimeUnit.HOURS),
                "a dependent future",
                        () -> producer.send(record("a"))
                                .thenApply(AppendResult::offset)
                                .join(),
                "a writer", () -> writer.append(records("a")).join(),
                "the admin", () -> client.asyncAdmin().describeTopic(TOPIC).join(),
                "a tail", () -> client.asyncAdmin().tail(TOPIC, 0).join(),
                "a survey", () -> client.asyncAdmin().describeNodes().join());

        for (Map.Entry<String, Callable<?>> wait : waits.entrySet()) {
            assertInstanceOf(IllegalStateException.class, inCallback(producer, wait.getValue()), wait.getKey());
        }

        CompletableFuture<AppendResult> finished = producer.send(record("b"));
        assertEquals(get(finished), inCallback(producer, finished::join));
    }

    @Test
    @DisplayName("for anything else does not hold up close, which says where the thread is")
    void blocks() {
        Producer producer = producer(1, 1, ProducerConfig.DEFAULT);
        // If close waited a second for each of these, the test would reach its deadline.
        for (int more = 0; more < 100; more++) {
            client.producer(TOPIC, ProducerConfig.DEFAULT);
        }
        CompletableFuture<Void> entered = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        producer.send(record("a"), (result, error) -> {
            entered.complete(null);
            released.join();
        });
        entered.join();

        try {
            QuorateException error = failure(CompletableFuture.runAsync(
                    () -> client.close(Duration.ofMillis(100)), work -> new Thread(work).start()));

            assertTrue(Stream.of(error.getCause().getStackTrace())
                    .anyMatch(frame -> frame.getClassName().equals(getClass().getName())));
        } finally {
            released.complete(null);
        }
    }
}
