/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire.jni;

import io.quorate.wire.text.TextFile;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The libraries that unpack native code into {@code java.io.tmpdir}. A hardened machine has that directory read-only or
 * mounted {@code noexec}, so a program can name others. A library then gets a directory of its own in the first one that
 * is fit, for as long as it loads. LZ4 is not among them, because it falls back to Java code. Thread-safe.
 */
public enum NativeLibrary {
    /** Epoll and BoringSSL. Netty reads its directory only once, so both must be loaded together. */
    NETTY("io.grpc.netty.shaded.io.netty.native.", "workdir", 4 << 20),
    SNAPPY("org.xerial.snappy.", "tempdir", 512 << 10),
    ZSTD("Zstd", "TempFolder", 1536 << 10);

    private static final String PREFIX = "quorate-native-";

    /** Empty unless the program has named some. The libraries are then left to themselves. */
    private static volatile List<String> fallbacks = List.of();

    /** The beginning of the system properties by which a user tells the library where its code is. */
    private final String properties;

    private final String directoryProperty;
    private final int neededBytes;

    NativeLibrary(String properties, String directoryProperty, int neededBytes) {
        this.properties = properties;
        this.directoryProperty = properties + directoryProperty;
        this.neededBytes = neededBytes;
    }

    /** Names the directories to try after {@code java.io.tmpdir}, for the whole process. */
    public static void fallBackTo(List<String> directories) {
        fallbacks = List.copyOf(directories);
    }

    /**
     * Runs the code that loads the library.
     *
     * @throws LinkageError if the library cannot be loaded
     */
    public synchronized <T> T load(Supplier<T> loader) {
        if (isLeftAlone()) {
            return loader.get();
        }
        List<String> faults = new ArrayList<>();
        Optional<String> place = find(faults);
        if (place.isEmpty() && this == SNAPPY) {
            // It would fall back to its Java code by itself, but print a stack trace first.
            System.setProperty(properties + "purejava", "true");
        }
        return place.isEmpty() || faults.isEmpty() ? loader.get() : loadIn(Path.of(place.get()), loader);
    }

    /** Says why no directory can hold the library now; empty if one can. Blocks. */
    public synchronized Optional<String> problem() {
        List<String> faults = new ArrayList<>();
        return isLeftAlone() || find(faults).isPresent()
                ? Optional.empty()
                : Optional.of("no directory can hold native code: " + String.join(", ", faults));
    }

    private boolean isLeftAlone() {
        return fallbacks.isEmpty()
                || System.getProperties().stringPropertyNames().stream().anyMatch(name -> name.startsWith(properties));
    }

    /** Returns the first directory that is fit, and adds the faults of those before it. */
    private Optional<String> find(List<String> faults) {
        List<String> places = Stream.concat(Stream.of(System.getProperty("java.io.tmpdir")), fallbacks.stream())
                .distinct()
                .toList();
        for (String place : places) {
            Optional<String> fault = faultOf(place);
            if (fault.isEmpty()) {
                return Optional.of(place);
            }
            faults.add(place + ": " + fault.get());
        }
        return Optional.empty();
    }

    private Optional<String> faultOf(String place) {
        try {
            Path probe = Files.createTempFile(Path.of(place), PREFIX, null);
            try {
                return !canRun(probe)
                        ? Optional.of("mounted noexec")
                        : probe.toFile().getUsableSpace() < neededBytes ? Optional.of("full") : Optional.empty();
            } finally {
                Files.delete(probe);
            }
        } catch (IOException failure) {
            return Optional.of(TextFile.reasonOf(failure));
        } catch (InvalidPathException malformed) {
            return Optional.of(malformed.getReason());
        }
    }

    /** On a file system that is mounted noexec, Linux denies this access whatever the mode is. */
    private static boolean canRun(Path file) throws IOException {
        try {
            boolean marked = file.toFile().setExecutable(true);
            file.getFileSystem().provider().checkAccess(file, AccessMode.EXECUTE);
            return marked;
        } catch (AccessDeniedException noexec) {
            return false;
        }
    }

    private <T> T loadIn(Path place, Supplier<T> loader) {
        Path own;
        try {
            own = Files.createTempDirectory(place, PREFIX);
        } catch (IOException changedMeanwhile) {
            return loader.get();
        }
        System.setProperty(directoryProperty, own.toAbsolutePath().toString());
        try {
            return loader.get();
        } finally {
            System.clearProperty(directoryProperty);
            remove(own);
        }
    }

    /** Loaded code needs its file no more. */
    private static void remove(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
            Files.delete(directory);
        } catch (IOException ignored) {
            // NFS keeps a file that is in use. The library works all the same.
        }
    }
}
