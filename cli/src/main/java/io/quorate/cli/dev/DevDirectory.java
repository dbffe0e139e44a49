/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.local.DevState;
import io.quorate.logstore.io.LockedException;
import io.quorate.logstore.io.NioDisk;
import io.quorate.wire.text.FileKind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The directory of a dev cluster.
 *
 * <pre>
 * dev.properties       the running processes: {@link DevState}; deleted at the end
 * dev.lock             held by the process that started it
 * restart-N            asks that process to start node N again
 * isolated-N           node N is cut off from the others
 * logs/node-N.log      the output of node N
 * data/ or ephemeral/  cluster.txt (id, number of nodes), node-N.yaml, node-N/ (its data), archive/, tls/ (with --tls)
 * </pre>
 */
record DevDirectory(Path root) {
    private static final String EPHEMERAL = "ephemeral";

    Path log(int node) {
        return root.resolve("logs").resolve("node-" + node + ".log");
    }

    Path home(boolean ephemeral) {
        return root.resolve(ephemeral ? EPHEMERAL : DevState.KEPT_DATA);
    }

    Path restartRequest(int node) {
        return root.resolve("restart-" + node);
    }

    void requestRestart(int node) {
        try {
            Files.writeString(restartRequest(node), "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The node that was cut off last, by a verb or by the console; 0 if there is none. */
    int isolated() {
        return IntStream.rangeClosed(1, StartOptions.MAX_NODES)
                .filter(node -> FileKind.exists(isolationMark(node)))
                .findFirst()
                .orElse(0);
    }

    /** @param isolated 0 if all nodes are connected */
    void noteIsolated(int isolated) {
        try {
            for (int node = 1; node <= StartOptions.MAX_NODES; node++) {
                if (node == isolated) {
                    Files.writeString(isolationMark(node), "");
                } else {
                    Files.deleteIfExists(isolationMark(node));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Path isolationMark(int node) {
        return root.resolve("isolated-" + node);
    }

    /** @throws CliException if no cluster runs here */
    DevState running() {
        Optional<DevState> state = DevState.readIfPresent(root);
        if (state.isEmpty() || !state.get().isRunning()) {
            throw CliException.notFound(
                    "NO_DEV_CLUSTER",
                    "no dev cluster runs in " + root,
                    "quorate dev starts one; --dir names another directory");
        }
        return state.get();
    }

    /**
     * Creates the directory, and locks it until the process ends.
     *
     * @throws CliException if another process has the lock
     */
    void lock() {
        try {
            Files.createDirectories(root.resolve("logs"));
            // Never closed, so the lock is held until the process ends.
            new NioDisk().lock(root.resolve("dev.lock"));
        } catch (LockedException e) {
            throw alreadyRunning();
        } catch (IOException e) {
            throw new CliException(
                    ExitCode.FAILED, "IO", "cannot use the directory " + root + ": " + e, "--dir names another", e);
        }
    }

    CliException alreadyRunning() {
        return CliException.precondition(
                "ALREADY_RUNNING",
                "a dev cluster already runs in " + root,
                "quorate dev status shows it, quorate dev stop ends it, --dir names another directory");
    }

    /**
     * The id of the cluster whose data is in {@code home}; a new id if there is none.
     *
     * @throws CliException if the cluster has another number of nodes
     */
    String clusterId(Path home, int nodes) {
        Path file = home.resolve("cluster.txt");
        try {
            if (FileKind.exists(file)) {
                String[] words = Files.readString(file).strip().split(" ");
                if (words.length != 2 || !words[1].equals(String.valueOf(nodes))) {
                    throw CliException.precondition(
                            "OTHER_CLUSTER",
                            "the cluster in " + home + " was made with " + words[words.length - 1] + " nodes, not "
                                    + nodes,
                            "start it with as many, or use another --dir, or move that directory aside");
                }
                return words[0];
            }
            byte[] random = new byte[4];
            new SecureRandom().nextBytes(random);
            String clusterId = "dev-" + HexFormat.of().formatHex(random);
            Files.createDirectories(home);
            Files.writeString(file, clusterId + " " + nodes + "\n");
            return clusterId;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates the directory that all nodes archive into. It has the hashes of passwords, so it is private. */
    Path createArchive(Path home) {
        try {
            return Files.createDirectories(
                    home.resolve("archive"),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Finishes the work of a supervisor that was killed before it had deleted its data. */
    void deleteAbandonedEphemeral() {
        if (!FileKind.exists(home(true))) {
            return;
        }
        try (AutoCloseable _ = new NioDisk().lock(root.resolve("dev.lock"))) {
            deleteEphemeral();
        } catch (LockedException e) {
            // Another cluster has started here, and the data may be its own.
        } catch (Exception e) {
            throw new CliException(
                    ExitCode.FAILED,
                    "IO",
                    "cannot delete " + home(true) + ": " + e,
                    "the nodes have stopped; delete it by hand",
                    e);
        }
    }

    /** Deletes the data of an ephemeral cluster. */
    void deleteEphemeral() {
        Path home = home(true);
        if (!FileKind.exists(home)) {
            return;
        }
        try {
            Files.walkFileTree(home, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    Files.delete(file);
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult postVisitDirectory(Path directory, IOException e) throws IOException {
                    if (e != null) {
                        throw e;
                    }
                    Files.delete(directory);
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
