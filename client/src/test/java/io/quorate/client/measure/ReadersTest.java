/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.measure;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The readers of a benchmark")
class ReadersTest {
    private final Scripted fast = new Scripted();
    private final Scripted slow = new Scripted();

    private static final class Scripted implements Source {
        final BlockingQueue<LongSupplier> polls = new LinkedBlockingQueue<>();
        boolean closed;

        @Override
        public long poll() throws InterruptedException {
            return polls.take().getAsLong();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private Readers start(Duration patience) {
        return Readers.start(2, List.of(fast, slow).iterator()::next, patience);
    }

    @Test
    @DisplayName("count the records of all, and are closed at the end")
    void count() throws InterruptedException {
        fast.polls.add(() -> 7);
        slow.polls.addAll(List.of(() -> 2, () -> 3));

        try (Readers readers = start(Duration.ofMinutes(1))) {
            readers.awaitEach(5);

            assertEquals(12, readers.delivered());
        }
        assertTrue(fast.closed && slow.closed);
    }

    @Test
    @DisplayName("fail a writer that waits if one of them gets nothing, however much the others get")
    void stalled() {
        fast.polls.add(() -> 100);

        try (Readers readers = start(Duration.ofMillis(20))) {
            assertEquals(
                    "DEADLINE_EXCEEDED",
                    assertThrows(QuorateException.class, () -> readers.awaitEach(1))
                            .reason());
        }
    }

    @Test
    @DisplayName("give no figure after one of them has failed")
    void failed() {
        IllegalStateException failure = new IllegalStateException("a gap");
        slow.polls.add(() -> {
            throw failure;
        });

        try (Readers readers = start(Duration.ofMinutes(1))) {
            assertSame(failure, assertThrows(IllegalStateException.class, () -> readers.awaitEach(1)));
            assertSame(failure, assertThrows(IllegalStateException.class, readers::delivered));
        }
    }
}
