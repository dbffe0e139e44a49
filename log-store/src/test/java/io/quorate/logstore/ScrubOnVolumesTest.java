/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.quorate.logstore.internal.format.Segment;
import io.quorate.logstore.io.NioDisk;
import io.quorate.logstore.io.Volumes;
import io.quorate.logstore.io.Volumes.Volume;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@DisplayName("A scrub on a real file system")
@Tag("filesystems")
class ScrubOnVolumesTest {
    @RegisterExtension
    static final Volumes VOLUMES = new Volumes();

    private static final String TEXT = "these bytes will rot";

    static Stream<Volume> volumes() {
        return Stream.of(Volume.values()).filter(Volume::isTried);
    }

    private static Optional<Damage> scrub(LogStore store) {
        Scrub scrub = store.newScrub();
        for (boolean isDone = false; !isDone; ) {
            isDone = scrub.step(3_000).passDone();
        }
        return store.damage();
    }

    private static void rot(Path medium) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(medium.toFile(), "rw")) {
            byte[] piece = new byte[1 << 20];
            for (long position = 0; file.read(piece) > 0; position = file.getFilePointer()) {
                int at = new String(piece, ISO_8859_1).indexOf(TEXT);
                if (at >= 0) {
                    file.seek(position + at);
                    file.write(0);
                    return;
                }
            }
        }
        fail(medium + " lacks the text");
    }

    @ParameterizedTest
    @MethodSource("volumes")
    @DisplayName("finds rot in the medium, also while the cache has the right bytes:")
    void findsRot(Volume volume) throws IOException {
        Path root = VOLUMES.directoryOn(volume);
        Path segment = root.resolve("log").resolve(Segment.fileName(1));
        NioDisk disk = new NioDisk();
        LogStoreConfig throughCache = new LogStoreConfig(1 << 20, 0, 256, false);
        try (LogStore store = LogStore.open(
                disk,
                segment.getParent(),
                Logs.IDENTITY,
                throughCache,
                Runnable::run,
                WriteBuffer.of(disk, root, throughCache, 64 << 10))) {
            store.putHardState(new HardState(1, Optional.empty()));
            store.append(LongStream.range(0, 20)
                    .mapToObj(offset -> new LogEntry(
                            new EntryId(1, offset + 1),
                            EntryType.RECORDS,
                            offset,
                            1,
                            1,
                            Payload.utf8((offset == 15 ? TEXT : "intact").repeat(99))))
                    .toList());
            store.sealActiveSegment();
            assertEquals(Optional.empty(), scrub(store));

            rot(VOLUMES.imageOf(volume).orElse(segment));

            assertEquals(Optional.of(16L), scrub(store).map(Damage::firstIndex));
        }
    }
}
