/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.config.ArchiveConfig;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.testing.MemoryBucket;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("The node of a rehearsal")
@Timeout(120)
class IsolatedNodeTest {
    @Test
    @DisplayName("turns to its bucket as a reader, which neither writes nor lists unfinished uploads")
    void onlyReads(@TempDir Path directory) throws InterruptedException, ExecutionException {
        CompletableFuture<String> firstCall = new CompletableFuture<>();
        Bucket empty = new MemoryBucket("memory://first");
        Bucket watched = (Bucket) Proxy.newProxyInstance(
                Bucket.class.getClassLoader(), new Class<?>[] {Bucket.class}, (proxy, method, values) -> {
                    if (!List.of("url", "get").contains(method.getName())) {
                        firstCall.complete(method.getName());
                    }
                    return method.invoke(empty, values);
                });
        ArchiveConfig config = new ArchiveConfig(
                empty.url(), Optional.empty(), Duration.ofMillis(100), Duration.ofDays(1), ArchiveSetup.Checks.DEFAULT);

        IsolatedNode node = new IsolatedNode(directory, "test", config, watched, firstCall::completeExceptionally);

        try (node) {
            assertEquals("listObjects", firstCall.get());
        }
    }
}
