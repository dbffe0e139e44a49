/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.format;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.sim.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The buffers for uncached reads")
class ScratchesTest {
    private static final int BLOCK_BYTES = 512;

    private final Scratches scratches = new Scratches(BLOCK_BYTES);

    @Test
    @DisplayName("are lent again after their return, and never to two readers at once")
    void lentOnce() {
        UncachedFile.Scratch first = scratches.borrow();
        scratches.giveBack(first);

        assertSame(first, scratches.borrow());
        assertNotSame(first, scratches.borrow());
    }

    @Test
    @DisplayName("show each reader the bytes of its own file")
    void ownBytes() throws IOException {
        SimulatedDisk disk = new SimulatedDisk(1);
        disk.setDirectBlockBytes(BLOCK_BYTES);
        disk.createDirectories(Path.of("/log"));

        for (byte content = 1; content <= 2; content++) {
            Path path = Path.of("/log/file" + content);
            disk.plant(path, new byte[] {content});
            UncachedFile.Scratch scratch = scratches.borrow();
            ByteBuffer read = ByteBuffer.allocate(1);
            try (DiskFile file = UncachedFile.open(disk, path, scratch)) {
                file.read(read, 0);
            }
            scratches.giveBack(scratch);

            assertEquals(content, read.get(0));
        }
    }
}
