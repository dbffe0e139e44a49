/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.seam.GuardedLoop;
import io.quorate.node.server.surroundings.RunQueueDelay;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The slowdown of the event loop")
class RunQueueDelayTest {
    @TempDir
    private Path directory;

    @ParameterizedTest(name = "after \"{0}\" it is {1}")
    @CsvSource({
        "58000000 104000000 9, 13",
        "58000000 8000000 9, 1",
        "50010000 8500000 9, 1.5",
        "50000000 8000000 9, 1",
        "unknown, 1"
    })
    @DisplayName("compares the waits for a core with the work since the last call")
    void sinceLastCall(String counters, double expected) throws IOException {
        Path file = Files.writeString(directory.resolve("schedstat"), "50000000 8000000 7\n");
        RunQueueDelay delay = new RunQueueDelay(file);
        delay.slowdown();

        Files.writeString(file, counters + "\n");

        assertEquals(expected, delay.slowdown());
    }

    @Test
    @DisplayName("is 1 on a system without the counters")
    void withoutCounters() {
        assertEquals(1, new RunQueueDelay(directory.resolve("absent")).slowdown());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    @DisplayName("rises on Linux while each core has eight busy threads")
    void amongBusyThreads() throws Exception {
        CompletableFuture<Void> risen = new CompletableFuture<>();
        NettyEventLoop netty = new NettyEventLoop("loop", risen::completeExceptionally);
        GuardedLoop loop = new GuardedLoop(netty, risen::completeExceptionally);
        try {
            for (int i = 0; i < 8 * Runtime.getRuntime().availableProcessors(); i++) {
                new Thread(() -> {
                            while (!risen.isDone()) {
                                Thread.onSpinWait();
                            }
                        })
                        .start();
            }
            loop.execute(() -> {
                while (!risen.isDone() && loop.slowdown() < 4) {
                    Thread.onSpinWait();
                }
                risen.complete(null);
            });

            risen.get(1, TimeUnit.MINUTES);
        } finally {
            risen.complete(null);
            netty.close(Duration.ofSeconds(10));
        }
    }
}
