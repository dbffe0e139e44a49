/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Real file systems for the tests of one class. Each is mounted when it is first needed, which takes root on Linux. A
 * test is skipped if its file system cannot be mounted.
 */
public final class Volumes implements BeforeAllCallback, AfterAllCallback {
    /** The smallest that XFS accepts. The image is sparse. */
    private static final long IMAGE_BYTES = 320 << 20;

    public enum Volume {
        TEMPORARY_DIRECTORY,
        EXT4("mkfs.ext4", "-q", "-b", "4096"),
        EXT4_WITH_SMALL_BLOCKS("mkfs.ext4", "-q", "-b", "1024"),
        XFS("mkfs.xfs", "-q"),
        TMPFS;

        @SuppressWarnings("ImmutableEnumChecker") // The list cannot be changed.
        private final List<String> format;

        Volume(String... format) {
            this.format = List.of(format);
        }

        public boolean isTried() {
            return this == TEMPORARY_DIRECTORY || areMounted();
        }
    }

    private final Map<Volume, Path> mounted = new EnumMap<>(Volume.class);
    private final Map<Volume, Path> images = new EnumMap<>(Volume.class);
    private Path root;

    /** Only the suite {@code filesystems} mounts anything. */
    public static boolean areMounted() {
        return System.getProperty("suite", "").contains("filesystems");
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IOException {
        if (root == null) {
            root = Files.createTempDirectory("quorate-volumes");
        }
    }

    /** Returns a new, empty directory. */
    public Path directoryOn(Volume volume) throws IOException {
        if (volume != Volume.TEMPORARY_DIRECTORY && !mounted.containsKey(volume)) {
            mounted.put(volume, mount(volume));
        }
        return Files.createTempDirectory(mounted.getOrDefault(volume, root), "test");
    }

    /** The file that has the blocks of a mounted volume; empty if it has none. */
    public Optional<Path> imageOf(Volume volume) {
        return Optional.ofNullable(images.get(volume));
    }

    private Path mount(Volume volume) throws IOException {
        Path point = Files.createDirectories(root.resolve(volume.name()));
        Ran mount = volume == Volume.TMPFS
                ? run(List.of(
                        "mount",
                        "-t",
                        "tmpfs",
                        "-o",
                        "size=" + IMAGE_BYTES * Volume.values().length,
                        "tmpfs",
                        point.toString()))
                : run(List.of("mount", "-o", "loop", formatted(volume).toString(), point.toString()));
        return mount.exitCode() == 0 ? point : abort("cannot mount " + volume + ": " + mount.output());
    }

    private Path formatted(Volume volume) throws IOException {
        // In memory, so that a force of the file system does not wait for the machine's disk.
        Path image = directoryOn(Volume.TMPFS).resolve(volume.name() + ".img");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(IMAGE_BYTES);
        }
        List<String> command = new ArrayList<>(volume.format);
        command.add(image.toString());
        Ran format = run(command);
        assertEquals(0, format.exitCode(), format.output());
        images.put(volume, image);
        return image;
    }

    private record Ran(int exitCode, String output) {}

    private static Ran run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Ran(process.onExit().join().exitValue(), output.strip());
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        for (Path point : mounted.values()) {
            // Lazily, because a test that has failed may have left a file open.
            Ran unmount = run(List.of("umount", "-l", point.toString()));
            assertEquals(0, unmount.exitCode(), unmount.output());
        }
        mounted.clear();
        delete(root);
        root = null;
    }

    public static void delete(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }
}
