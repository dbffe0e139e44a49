/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.cli.CliUnderTest.Ran;
import io.quorate.node.server.QuorateServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

@Tag("sockets")
@DisplayName("A node on a file system without creation times")
class NoCreationTimesTest {
    static final class InSharedMemory implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context) throws IOException {
            Path memory = Path.of("/dev/shm");
            return Files.isWritable(memory)
                    ? Files.createTempDirectory(memory, "quorate")
                    : Files.createTempDirectory("quorate");
        }
    }

    @Test
    @DisplayName("says in cluster status that it cannot recognise a restored copy")
    void warning(@TempDir(factory = InSharedMemory.class) Path directory) throws Exception {
        assumeTrue(Files.getFileStore(directory).type().equals("tmpfs"), "there is no tmpfs at /dev/shm");
        try (QuorateServer server = OneNode.start(directory)) {
            Ran ran = new CliUnderTest(directory, Map.of("QUORATE_BOOTSTRAP", server.clientAddress()))
                    .run("cluster", "status");

            assertTrue(ran.out().contains("warning: node 1: cannot tell a restored copy"), ran::toString);
        }
    }
}
