/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@DisplayName("The silence of a stream")
@Timeout(120)
class StreamSilenceTest {
    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClientLoop loop = new ClientLoop();
    private final CompletableFuture<Long> outcome = new CompletableFuture<>();
    private final LoopTasks tasks = new LoopTasks(loop, outcome::completeExceptionally);

    @AfterEach
    void close() {
        loop.shutdown();
    }

    @Test
    @DisplayName("is reported if a response is owed, and not before it is due")
    void owed() {
        StreamSilence silence = new StreamSilence(loop, tasks, () -> true, () -> outcome.complete(loop.nanoTime()));

        long began = loop.await(loop.call(() -> {
            silence.expectWithin(1);
            long now = loop.nanoTime();
            silence.expectWithin(PATIENCE_NANOS);
            return now;
        }));

        assertTrue(outcome.join() - began >= PATIENCE_NANOS);
    }

    @Test
    @DisplayName("is not reported if no response is owed any more")
    void notOwed() {
        StreamSilence silence = new StreamSilence(loop, tasks, () -> false, () -> outcome.complete(1L));

        tasks.execute(() -> {
            silence.expectWithin(PATIENCE_NANOS);
            tasks.schedule(2 * PATIENCE_NANOS, () -> outcome.complete(0L));
        });

        assertEquals(0, outcome.join());
    }
}
