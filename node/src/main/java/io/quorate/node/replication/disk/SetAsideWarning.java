/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.DiskFile;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.api.NodeWarnings;
import io.quorate.node.seam.GuardedLoop;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/** Warns while the node has logs or journals that are set aside, because only an operator frees their space. */
public final class SetAsideWarning {
    public static final long EVERY_MILLIS = 60_000;

    private static final String SUBJECT = "disk.set-aside";
    private static final Pattern KEPT = Pattern.compile("(group-\\d+|journal)-\\d+");

    private final GuardedLoop loop;
    private final Executor executor;
    private final Disk disk;
    private final Path directory;
    private final NodeWarnings warnings;

    public SetAsideWarning(GuardedLoop loop, Executor executor, Disk disk, Path root, NodeWarnings warnings) {
        this.loop = loop;
        this.executor = executor;
        this.disk = disk;
        this.directory = root.resolve(DataDirectory.SET_ASIDE);
        this.warnings = warnings;
    }

    /** Measures the files in the background, and then raises or clears the warning. */
    public void update() {
        loop.offload(
                executor,
                this::describe,
                found -> found.ifPresentOrElse(text -> warnings.raise(SUBJECT, text), () -> warnings.clear(SUBJECT)),
                fault -> warnings.raise(SUBJECT, fault.getMessage() + "; the node tries again in a minute"));
    }

    private Optional<String> describe() {
        try {
            List<String> names = disk.list(directory).stream()
                    .filter(KEPT.asMatchPredicate())
                    .toList();
            long bytes = 0;
            for (String name : names) {
                bytes += bytesIn(directory.resolve(name));
            }
            return bytes == 0 ? Optional.empty() : Optional.of(describe(names, bytes));
        } catch (IOException e) {
            throw StorageException.of(directory, "cannot measure the logs that are set aside", e);
        }
    }

    private String describe(List<String> names, long bytes) {
        String dump = names.stream()
                .filter(name -> name.startsWith("group-"))
                .findFirst()
                .map(log -> "; a command such as " + DirectoryAdvice.dumpSetAside(directory.resolve(log))
                        + " prints the records of a log")
                .orElse("");
        return "keeps " + (((bytes - 1) >> 20) + 1) + " MiB in " + directory.toAbsolutePath()
                + ", which it no longer uses" + dump + "; delete these files once no partition lacks records";
    }

    /** The files have the layout of a data directory, so their names tell them from directories. */
    private long bytesIn(Path parent) throws IOException {
        long bytes = 0;
        for (String name : disk.list(parent)) {
            Path path = parent.resolve(name);
            if (name.equals("groups") || name.equals("journal") || parent.endsWith("groups")) {
                bytes += bytesIn(path);
            } else {
                try (DiskFile file = disk.open(path)) {
                    bytes += file.size();
                }
            }
        }
        return bytes;
    }
}
