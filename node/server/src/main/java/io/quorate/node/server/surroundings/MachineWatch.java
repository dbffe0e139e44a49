/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.surroundings;

import io.quorate.logstore.io.Disk;
import io.quorate.node.api.NodeWarnings;
import io.quorate.node.seam.EventLoop;
import io.quorate.wire.jni.NativeLibrary;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Warns while the node can open no further file, has no inode, or has no directory for the native code of its codecs.
 * The node survives each, but its clients would wait or fail while it looks healthy.
 */
public final class MachineWatch {
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final String FILES = "machine.files";
    private static final String INODES = "machine.inodes";
    private static final String NATIVE_CODE = "machine.native";

    /** It can be opened while a descriptor is free, and never waits for a disk. */
    private static final Path ANY_FILE = Path.of("/dev/null");

    private final EventLoop loop;
    private final Executor background;
    private final Disk disk;
    private final Path dataDirectory;
    private final NodeWarnings warnings;

    /** True while the checks that may block are queued or run. A hung disk must not fill the queue. */
    private final AtomicBoolean checking = new AtomicBoolean();

    /** True at the start and while the warning stands. The check creates a file, so a sound node does not repeat it. */
    private volatile boolean nativeCodeIsDue = true;

    public MachineWatch(EventLoop loop, Executor background, Disk disk, Path dataDirectory, NodeWarnings warnings) {
        this.loop = loop;
        this.background = background;
        this.disk = disk;
        this.dataDirectory = dataDirectory;
        this.warnings = warnings;
    }

    /** Checks now, and every second until the loop ends. Event loop only. */
    public void check() {
        checkFiles();
        try {
            if (checking.compareAndSet(false, true)) {
                background.execute(this::checkDirectories);
            }
            loop.schedule(INTERVAL_NANOS, this::check);
        } catch (RejectedExecutionException ignored) {
            // The node is stopping.
        }
    }

    private void checkFiles() {
        try {
            Files.newByteChannel(ANY_FILE).close();
            warnings.clear(FILES);
        } catch (NoSuchFileException | AccessDeniedException ignored) {
            // This system has no such file to try.
        } catch (IOException noDescriptor) {
            warnings.raise(
                    FILES,
                    "cannot open any further file or socket, so appends and new connections wait; raise the limit on"
                            + " open files: ulimit -n, LimitNOFILE in a systemd unit, or the machine's fs.file-max");
        }
    }

    private void checkDirectories() {
        if (disk.lacksInodes(dataDirectory)) {
            warnings.raise(
                    INODES,
                    "the disk of data.dir has free bytes, but no free inode for new files, so it is as good as full;"
                            + " delete files there or enlarge the file system; df -i shows its inodes");
        } else {
            warnings.clear(INODES);
        }
        if (nativeCodeIsDue) {
            checkNativeCode();
        }
        checking.set(false);
    }

    private void checkNativeCode() {
        Optional<String> problem = NativeLibrary.ZSTD.problem();
        problem.ifPresentOrElse(
                why -> warnings.raise(
                        NATIVE_CODE,
                        "cannot load zstd, which HTTP readers and searches need for such batches, because "
                                + why + "; make one of them writable and mount it without noexec, or name another"
                                + " in TMPDIR"),
                () -> warnings.clear(NATIVE_CODE));
        nativeCodeIsDue = problem.isPresent();
    }
}
