/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A real file system in memory, whose room, inodes and rights a test sets. Needs root. */
record Tmpfs(Path path) implements AutoCloseable {
    /** Ends the test as skipped, with the reason, where file systems cannot be mounted. */
    static Tmpfs mount(Path path, String options) throws IOException {
        Files.createDirectories(path);
        String trouble = LoopDisk.trouble("mount", "-t", "tmpfs", "-o", options, "tmpfs", path.toString());
        assumeTrue(trouble.isEmpty(), "cannot mount a file system: " + trouble);
        return new Tmpfs(path);
    }

    void remount(String options) {
        assertEquals("", LoopDisk.trouble("mount", "-o", "remount," + options, path.toString()));
    }

    void useUpSpace() throws IOException {
        try (OutputStream ballast = Files.newOutputStream(path.resolve("ballast"))) {
            ballast.write(new byte[Math.toIntExact(Files.getFileStore(path).getUsableSpace())]);
        }
    }

    /** Creates empty files until the system refuses one, and returns their number. */
    int useUpInodes() {
        for (int files = 0; ; files++) {
            try {
                Files.createFile(path.resolve("ballast-" + files));
            } catch (IOException noInode) {
                return files;
            }
        }
    }

    @Override
    public void close() {
        assertEquals("", LoopDisk.trouble("umount", "-l", path.toString()));
    }
}
