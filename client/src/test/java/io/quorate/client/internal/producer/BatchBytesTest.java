/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Compression;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.LoopTasks;
import io.quorate.wire.BatchHeader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The records of a batch")
class BatchBytesTest {
    private final ClientLoop loop = new ClientLoop();
    private final List<Runnable> otherThread = new ArrayList<>();
    private final BatchBytes records = new BatchBytes(new BatchFormat(Compression.GZIP, otherThread::add), 2, 100);

    @AfterEach
    void close() {
        loop.shutdown();
    }

    @Test
    @DisplayName("are compressed once, and not by the loop")
    void aside() throws Exception {
        records.append(5, null, new byte[100_000], List.of());
        CompletableFuture<Integer> size = new CompletableFuture<>();
        LoopTasks tasks = new LoopTasks(loop, size::completeExceptionally);

        assertFalse(records.prepare(loop, tasks, () -> {}));
        assertFalse(records.prepare(
                loop, tasks, () -> size.complete(records.build(7, 0, 0).size())));
        assertEquals(1, otherThread.size());
        otherThread.get(0).run();

        assertTrue(size.get(60, TimeUnit.SECONDS) < 1_000);
    }

    @Test
    @DisplayName("can be numbered beyond the 31 bits of version 2")
    void wrap() throws Exception {
        records.append(5, null, new byte[1], List.of());

        byte[] bytes = records.build(7, 0, (1L << 31) + 5).toByteArray();

        assertEquals(5, BatchHeader.verify(bytes, 0, bytes.length).baseSequence());
    }
}
