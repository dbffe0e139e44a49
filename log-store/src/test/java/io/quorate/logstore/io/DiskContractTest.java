/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.quorate.logstore.internal.inspect.OverlayDisk;
import io.quorate.logstore.io.Volumes.Volume;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.Prng;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The contract of {@link Disk} and {@link DiskFile}. A simulation proves only as much as its disk keeps this. */
@DisplayName("Every disk")
@Tag("filesystems")
class DiskContractTest {
    @RegisterExtension
    static final Volumes VOLUMES = new Volumes();

    /**
     * A disk with an empty directory.
     *
     * @param below makes the files that a test starts with
     */
    private record Subject(Disk disk, Disk below, Path directory) {
        Path path(String name) {
            return directory.resolve(name);
        }

        Path given(String name, byte[] contents) throws IOException {
            try (DiskFile file = below.create(path(name))) {
                file.write(ByteBuffer.wrap(contents), 0);
                file.force();
            }
            return path(name);
        }

        byte[] contents(Path path) throws IOException {
            try (DiskFile file = disk.open(path)) {
                ByteBuffer all = ByteBuffer.allocate((int) file.size());
                assertEquals(all.capacity(), file.read(all, 0));
                return all.array();
            }
        }

        int blockBytes() throws IOException {
            int blockBytes = disk.directBlockBytes(directory);
            assumeTrue(blockBytes > 0, "this file system has no direct I/O");
            return blockBytes;
        }
    }

    private interface Making {
        Subject make() throws IOException;
    }

    private record Kind(String name, Making making) {
        Subject make() throws IOException {
            return making.make();
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private static Subject simulated(int blockBytes) throws IOException {
        SimulatedDisk disk = new SimulatedDisk(0);
        disk.setDirectBlockBytes(blockBytes);
        disk.createDirectories(Path.of("/data"));
        return new Subject(disk, disk, Path.of("/data"));
    }

    private static Subject real(Disk disk, Volume volume) throws IOException {
        return new Subject(disk, new NioDisk(), VOLUMES.directoryOn(volume));
    }

    /** The disks on which a node runs. */
    static Stream<Kind> whole() {
        List<Kind> kinds = new ArrayList<>();
        kinds.add(new Kind("simulated, blocks of 512", () -> simulated(512)));
        kinds.add(new Kind("simulated, blocks of 4096", () -> simulated(4096)));
        for (Volume volume : Stream.of(Volume.values()).filter(Volume::isTried).toList()) {
            kinds.add(new Kind(volume.name(), () -> real(new NioDisk(), volume)));
        }
        kinds.add(new Kind(
                "of one log", () -> real(new OpenLogs(new NioDisk(), 1).diskOfLog(), Volume.TEMPORARY_DIRECTORY)));
        return kinds.stream();
    }

    static Stream<Kind> writable() {
        return Stream.concat(
                whole(),
                Stream.of(new Kind(
                        "overlay", () -> real(new OverlayDisk(new ReadOnlyNioDisk()), Volume.TEMPORARY_DIRECTORY))));
    }

    static Stream<Kind> all() {
        return Stream.concat(
                writable(),
                Stream.of(new Kind("read-only", () -> real(new ReadOnlyNioDisk(), Volume.TEMPORARY_DIRECTORY))));
    }

    private static byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        for (int i = 0; i < count; i++) {
            bytes[i] = (byte) (1 + (i * 31 + count) % 255);
        }
        return bytes;
    }

    private static ByteBuffer blocks(int count, int blockBytes) {
        return ByteBuffer.allocateDirect((count + 1) * blockBytes)
                .alignedSlice(blockBytes)
                .slice(0, count * blockBytes);
    }

    private static void assertFails(Class<? extends IOException> type, Path path, Executable call) {
        String message = String.valueOf(assertThrows(type, call).getMessage());
        assertTrue(message.contains(path.toString()), () -> "the path is not in: " + message);
    }

    private static void assertIsNoDirectory(Path file, Executable call) {
        assertFails(FileSystemException.class, file, () -> {
            try {
                call.execute();
            } catch (UncheckedIOException ofSimulation) {
                assertEquals(SimulatedDisk.class.getName(), ofSimulation.getStackTrace()[0].getClassName());
                throw ofSimulation.getCause();
            }
        });
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("all")
    @DisplayName("finds and lists files and directories, and takes only a missing name for absent")
    void looksUp(Kind kind) throws IOException {
        Subject on = kind.make();
        Path file = on.given("b", bytes(1));
        on.given("a", bytes(0));
        on.below().createDirectories(on.path("c/d"));

        assertEquals(List.of("a", "b", "c"), on.disk().list(on.directory()));
        assertTrue(on.disk().exists(file) && on.disk().exists(on.path("c/d")));
        assertFalse(on.disk().exists(on.path("x")) || on.disk().exists(on.path("x/y")));
        assertEquals(List.of(), on.disk().list(on.path("x")));
        assertFails(NoSuchFileException.class, on.path("x"), () -> on.disk().open(on.path("x")));
        assertIsNoDirectory(file, () -> on.disk().list(file));
        assertIsNoDirectory(file, () -> on.disk().exists(file.resolve("y")));
        assertTrue(on.disk().freeBytes(on.directory()) > 0);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("all")
    @DisplayName("reads until the buffer is full or the file ends, and keeps the buffer's limit")
    void reads(Kind kind) throws IOException {
        Subject on = kind.make();
        byte[] contents = bytes((1 << 20) + 4_609);
        try (DiskFile file = on.disk().open(on.given("file", contents))) {
            for (int position : new int[] {0, 1, 4_095, contents.length - 1, contents.length, contents.length + 9}) {
                for (int count : new int[] {0, 1, 5_000, contents.length + 1}) {
                    ByteBuffer target =
                            ByteBuffer.allocate(count + 7).position(3).limit(3 + count);
                    int expected = Math.max(0, Math.min(count, contents.length - position));

                    assertEquals(expected, file.read(target, position));

                    assertEquals(3 + count, target.limit());
                    assertEquals(
                            ByteBuffer.wrap(contents, Math.min(position, contents.length), expected),
                            target.flip().position(3));
                }
            }
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("all")
    @DisplayName("tells a closed file and a negative position from a fault of the disk")
    void misuse(Kind kind) throws IOException {
        Subject on = kind.make();
        Path path = on.given("file", bytes(10));
        DiskFile file = on.disk().open(path);
        assertThrows(IllegalArgumentException.class, () -> file.read(ByteBuffer.allocate(1), -1));

        file.close();
        file.close();

        assertFails(ClosedChannelException.class, path, () -> file.read(ByteBuffer.allocate(1), 0));
        assertFails(ClosedChannelException.class, path, file::size);
        assertFails(ClosedChannelException.class, path, file::force);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("writable")
    @DisplayName("has the bytes of random writes and cuts, with zeros in the holes, in every handle")
    void writesAndCuts(Kind kind) throws IOException {
        Subject on = kind.make();
        Prng random = new Prng(1);
        byte[] model = bytes(9_000);
        Path path = on.given("file", model);
        try (DiskFile file = on.disk().open(path)) {
            for (int step = 0; step < 300; step++) {
                int position = random.nextInt(20_000) & -(1 << random.nextInt(13));
                if (random.nextInt(3) == 0) {
                    file.truncate(position);
                    model = Arrays.copyOf(model, Math.min(model.length, position));
                } else {
                    ByteBuffer source = ByteBuffer.wrap(bytes(random.nextInt(8) == 0 ? 0 : random.nextInt(9_000)));
                    file.write(source, position);
                    assertFalse(source.hasRemaining());
                    if (source.limit() > 0) {
                        model = Arrays.copyOf(model, Math.max(model.length, position + source.limit()));
                        System.arraycopy(source.array(), 0, model, position, source.limit());
                    }
                }
                assertArrayEquals(model, on.contents(path), "step " + step);
            }
            assertThrows(IllegalArgumentException.class, () -> file.write(ByteBuffer.allocate(1), -1));
            assertThrows(IllegalArgumentException.class, () -> file.truncate(-1));
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("writable")
    @DisplayName("creates, renames and deletes files, while open handles keep the file that they had")
    void names(Kind kind) throws IOException {
        Subject on = kind.make();
        Disk disk = on.disk();
        Path first = on.given("first", bytes(1));
        Path second = on.given("second", bytes(2));
        assertFails(FileAlreadyExistsException.class, first, () -> disk.create(first));

        try (DiskFile renamed = disk.open(first);
                DiskFile replaced = disk.open(second)) {
            disk.rename(first, second);
            assertEquals(List.of("second"), disk.list(on.directory()));
            assertArrayEquals(bytes(1), on.contents(second));
            disk.delete(second);
            disk.create(first).close();
            disk.forceDirectory(on.directory());

            assertEquals(1, renamed.read(ByteBuffer.allocate(9), 0));
            assertEquals(2, replaced.read(ByteBuffer.allocate(9), 0));
        }

        assertEquals(List.of("first"), disk.list(on.directory()));
        assertArrayEquals(bytes(0), on.contents(first));
        assertFails(NoSuchFileException.class, second, () -> disk.delete(second));
        assertFails(NoSuchFileException.class, second, () -> disk.rename(second, first));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("keeps files in directories that exist, and deletes only empty directories")
    void directories(Kind kind) throws IOException {
        Subject on = kind.make();
        Disk disk = on.disk();
        Path inner = on.path("a/b");
        Path file = on.given("file", bytes(1));
        assertFails(NoSuchFileException.class, inner, () -> disk.create(inner.resolve("x")));
        assertFails(NoSuchFileException.class, inner, () -> disk.rename(file, inner.resolve("x")));
        assertFails(NoSuchFileException.class, inner, () -> disk.forceDirectory(inner));
        assertIsNoDirectory(file, () -> disk.createDirectories(file));

        disk.createDirectories(inner);
        disk.createDirectories(inner);

        assertFails(FileAlreadyExistsException.class, inner, () -> disk.create(inner));
        assertFalse(assertThrows(IOException.class, () -> disk.open(inner)) instanceof NoSuchFileException);
        assertFails(IOException.class, on.path("a"), () -> disk.delete(on.path("a")));
        disk.delete(inner);
        assertEquals(List.of(), disk.list(on.path("a")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("reads directly to the end of a file that ends in any sector of a block")
    void readsDirectly(Kind kind) throws IOException {
        Subject on = kind.make();
        int block = on.blockBytes();
        ByteBuffer target = blocks(4, block);
        for (int sectors = 0; sectors <= 2 * block / 512; sectors++) {
            for (int size : new int[] {sectors * 512, sectors * 512 + 8}) {
                try (DiskFile file = on.disk().openDirect(on.given("of-" + size, bytes(size)))) {
                    assertEquals(size, file.read(target.clear(), 0));
                    assertEquals(ByteBuffer.wrap(bytes(size)), target.flip());
                    assertEquals(Math.max(0, size - block), file.read(target.clear(), block));
                }
            }
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("shows direct writes to a handle that uses the cache, and leaves no file of its test write")
    void writesDirectly(Kind kind) throws IOException {
        Subject on = kind.make();
        int block = on.blockBytes();
        Path path = on.given("file", bytes(block + 5));
        byte[] expected = Arrays.copyOf(on.contents(path), 4 * block);
        System.arraycopy(bytes(block), 0, expected, 0, block);
        System.arraycopy(bytes(block), 0, expected, 3 * block, block);

        try (DiskFile file = on.disk().openDirect(path)) {
            file.write(blocks(1, block).put(bytes(block)).flip(), 0);
            file.write(blocks(1, block).put(bytes(block)).flip(), 3L * block);
        }

        assertArrayEquals(expected, on.contents(path));
        assertEquals(List.of("file"), on.disk().list(on.directory()));
        assertFails(NoSuchFileException.class, on.path("x"), () -> on.disk().openDirect(on.path("x")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("rejects direct I/O that is not in whole blocks as a bug, and not as a fault of the disk")
    void alignment(Kind kind) throws IOException {
        Subject on = kind.make();
        int block = on.blockBytes();
        try (DiskFile file = on.disk().openDirect(on.given("file", bytes(4 * block)))) {
            for (ByteBuffer wrong : List.of(
                    blocks(1, block).limit(block / 2),
                    blocks(2, block).position(8).limit(block + 8),
                    ByteBuffer.allocate(block))) {
                assertThrows(IllegalArgumentException.class, () -> file.read(wrong, 0));
                assertThrows(IllegalArgumentException.class, () -> file.write(wrong, 0));
            }
            assertThrows(IllegalArgumentException.class, () -> file.read(blocks(1, block), block / 2));
            assertThrows(IllegalArgumentException.class, () -> file.write(blocks(1, block), block / 2));
        }
        assertArrayEquals(bytes(4 * block), on.contents(on.path("file")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("keeps the creation time of a file through writes and a rename")
    void birth(Kind kind) throws IOException {
        Subject on = kind.make();
        Path path = on.given("file", bytes(1));
        long birth = on.disk().birth(path);

        try (DiskFile file = on.disk().open(path)) {
            file.write(ByteBuffer.wrap(bytes(9)), 0);
        }
        on.disk().rename(path, on.path("renamed"));

        assertEquals(birth, on.disk().birth(on.path("renamed")));
        assertFails(NoSuchFileException.class, path, () -> on.disk().birth(path));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("whole")
    @DisplayName("gives a lock to one holder at a time, even if an earlier holder releases it again")
    void locks(Kind kind) throws Exception {
        Subject on = kind.make();
        Path path = on.path("LOCK");
        AutoCloseable earlier = on.disk().lock(path);
        earlier.close();

        try (AutoCloseable held = on.disk().lock(path)) {
            earlier.close();
            assertFails(LockedException.class, path, () -> on.disk().lock(path));
        }

        assertFails(NoSuchFileException.class, on.path("x"), () -> on.disk().lock(on.path("x/LOCK")));
    }
}
