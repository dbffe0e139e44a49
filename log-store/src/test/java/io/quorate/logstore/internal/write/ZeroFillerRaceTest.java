/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.internal.write;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.logstore.LogStoreConfig;
import io.quorate.logstore.StoreIdentity;
import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.internal.format.SegmentExtent;
import io.quorate.logstore.internal.format.SegmentHeader;
import io.quorate.logstore.io.DiskFile;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.log.EntryId;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A fill that ends while the writer asks for the next one")
class ZeroFillerRaceTest {
    private static final int END = SegmentHeader.BYTES;

    @Test
    @DisplayName("is not repeated over the bytes that the writer puts there afterwards")
    void isNotRepeated() throws Exception {
        SimulatedDisk disk = new SimulatedDisk(0);
        SegmentHeader header = new SegmentHeader(EntryId.NONE, 0);
        Segment segment =
                new Segment(Path.of("/log"), header, new StoreIdentity("test", 1, 1), SegmentExtent.empty(header));
        ArrayDeque<Runnable> fills = new ArrayDeque<>();
        Background background = new Background(fills::add);
        ZeroFiller filler =
                new ZeroFiller(disk, segment, 1, background, new LogStoreConfig(64 << 10, 4096, 256), END, END, 0);
        disk.createDirectories(segment.directory());
        try (DiskFile file = disk.create(segment.path())) {
            filler.advance(END);
            Thread writer = new Thread(() -> filler.advance(END));
            synchronized (background.gate()) {
                writer.start();
                while (writer.isAlive() && writer.getState() != Thread.State.BLOCKED) {
                    Thread.onSpinWait();
                }
                fills.remove().run();
            }
            writer.join();

            filler.claim(END + 1);
            file.write(ByteBuffer.wrap(new byte[] {42}), END);
            fills.forEach(Runnable::run);
        }

        assertEquals(42, disk.contents(segment.path())[END]);
    }
}
