/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@DisplayName("A disk with German error messages")
class NioDiskTest {
    private static final int COUNT = 300_000;

    @TempDir
    Path temporary;

    private final GermanFileSystem files = new GermanFileSystem();
    private final NioDisk disk = new NioDisk();
    private Path directory;
    private Path log;

    @BeforeEach
    void findDirectory() {
        directory = files.on(temporary);
        log = directory.resolve("log");
    }

    private static ByteBuffer bytes() {
        return ByteBuffer.allocate(COUNT);
    }

    private List<String> names() throws IOException {
        return disk.list(temporary);
    }

    @Test
    @DisplayName("creates a directory that another thread creates between the check and the call")
    void createdMeanwhile() throws IOException {
        Path shared = temporary.resolve("shared");
        files.beforeCreatingDirectory(() -> assertTrue(shared.toFile().mkdir()));

        disk.createDirectories(directory.resolve("shared"));

        assertEquals(List.of("shared"), names());
    }

    @Nested
    @DisplayName("that is full")
    class Full {
        @Test
        @DisplayName("reports a lack of space for a write, and leaves no probe file")
        void write() throws IOException {
            try (DiskFile file = disk.create(log)) {
                files.leaveBytes(100_000);
                NoSpaceException full = assertThrows(NoSpaceException.class, () -> file.write(bytes(), 0));
                assertTrue(full.getMessage().contains("kein Speicherplatz"), full.getMessage());
                assertEquals(List.of("log"), names());

                files.leaveBytes(COUNT);
                ByteBuffer again = bytes();
                file.write(again, 0);
                assertFalse(again.hasRemaining());
                assertEquals(COUNT, file.size());
            }
        }

        @Test
        @DisplayName("completes the write if space is free again when it probes")
        void roomComesBack() throws IOException {
            files.whenItFails(() -> files.leaveBytes(Long.MAX_VALUE));
            try (DiskFile file = disk.create(log)) {
                files.leaveBytes(100_000);
                file.write(bytes(), 0);
                assertEquals(COUNT, file.size());
            }
        }

        @Test
        @DisplayName("still finds its direct I/O, with a file that is there and not locked")
        void directIo() throws Exception {
            int blockBytes = disk.directBlockBytes(directory);
            assumeTrue(blockBytes > 0, "this file system has no direct I/O");
            files.leaveBytes(0);
            assertThrows(NoSpaceException.class, () -> disk.directBlockBytes(directory));

            Files.write(temporary.resolve("log"), new byte[10]);
            try (AutoCloseable held = disk.lock(temporary.resolve("log"))) {
                assertThrows(NoSpaceException.class, () -> disk.directBlockBytes(directory));
            }
            assertEquals(blockBytes, disk.directBlockBytes(directory));
            files.leaveNames(0);
            assertEquals(blockBytes, disk.directBlockBytes(directory));
            assertEquals(List.of("log"), names());
        }

        @Test
        @DisplayName("reports a lack of space for a new file, a new directory and a rename")
        void newNames() throws IOException {
            disk.create(log).close();
            files.leaveNames(0);
            assertThrows(NoSpaceException.class, () -> disk.create(directory.resolve("other")));
            assertThrows(
                    NoSpaceException.class,
                    () -> disk.createDirectories(directory.resolve("a").resolve("b")));
            assertThrows(NoSpaceException.class, () -> disk.rename(log, directory.resolve("renamed")));
            assertEquals(List.of("log"), names());
        }
    }

    @Nested
    @DisplayName("that fails")
    class Failing {
        @Test
        @DisplayName("is not taken for full if other files can be written")
        void oneFile() throws IOException {
            files.breakFiles(path -> path.endsWith("log"));
            try (DiskFile file = disk.create(log)) {
                IOException failure = assertThrows(IOException.class, () -> file.write(bytes(), 0));
                assertEquals(IOException.class, failure.getClass());
                assertTrue(failure.getMessage().contains("Eingabe-/Ausgabefehler"), failure.getMessage());
            }
        }

        @Test
        @DisplayName("has no direct I/O only if the same write succeeds through the cache")
        void directIo() throws IOException {
            files.refuseDirectIo();
            assertEquals(0, disk.directBlockBytes(directory));

            files.breakFiles(path -> path.endsWith("direct.tmp"));
            assertThrows(IOException.class, () -> disk.directBlockBytes(directory));
            assertEquals(List.of(), names());
        }

        @Test
        @DisplayName("keeps its direct I/O if the failures pass")
        void passingFailures() throws IOException {
            int blockBytes = disk.directBlockBytes(directory);
            for (int failures = 1; failures <= 3; failures++) {
                int[] left = {failures};
                files.breakFiles(path -> path.endsWith("direct.tmp") && left[0]-- > 0);
                assertEquals(blockBytes, disk.directBlockBytes(directory));
            }
        }

        @Test
        @DisplayName("does not say that a file is absent when the look-up fails")
        void lookUp() throws IOException {
            disk.create(log).close();
            files.breakLookUps(path -> path.endsWith("log"));
            for (Disk asked : List.of(disk, new ReadOnlyNioDisk())) {
                IOException failure = assertThrows(IOException.class, () -> asked.exists(log));
                assertTrue(failure.getMessage().contains(log + ": Eingabe-/Ausgabefehler"), failure.getMessage());
                assertFalse(asked.exists(directory.resolve("other")));
            }
        }

        @Test
        @DisplayName("reports a directory that cannot be read to its end as a fault of the disk")
        void listing() throws IOException {
            disk.create(log).close();
            files.breakLookUps(temporary::equals);
            assertThrows(IOException.class, () -> disk.list(directory));
        }

        @Test
        @DisplayName("reports the failed look-up of a directory, and does not try to create it again")
        void directoryLookUp() throws IOException {
            disk.createDirectories(log);
            files.breakLookUps(path -> path.endsWith("log"));
            IOException failure = assertThrows(IOException.class, () -> disk.createDirectories(log));
            assertTrue(failure.getMessage().contains("Eingabe-/Ausgabefehler"), failure.getMessage());
        }

        @Test
        @DisplayName("is not taken for a full one when it has become read-only")
        void readOnly() throws IOException {
            try (DiskFile file = disk.create(log)) {
                files.becomeReadOnly();
                assertEquals(
                        IOException.class,
                        assertThrows(IOException.class, () -> file.write(bytes(), 0))
                                .getClass());
                IOException refused = assertThrows(IOException.class, () -> disk.create(directory.resolve("other")));
                assertFalse(refused instanceof NoSpaceException, refused.toString());
            }
        }
    }
}
