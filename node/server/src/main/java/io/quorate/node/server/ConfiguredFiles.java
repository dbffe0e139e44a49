/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.logstore.DataDirectory;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.config.ConfigException;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.protocol.tls.NodeTls;
import io.quorate.wire.text.FileKind;
import io.quorate.wire.tls.TlsFileException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessMode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Reads the files that a configuration names as a start does, without starting a node. */
public final class ConfiguredFiles {
    private ConfiguredFiles() {}

    /**
     * Returns the warnings that a node would give about these files.
     *
     * @throws ConfigException if a node would not start with them, or for lack of them
     */
    public static List<String> check(NodeConfig config) {
        List<String> problems = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        try {
            config.adminFile().ifPresent(file -> AdminFile.read(file, warnings::add));
        } catch (ConfigException unusable) {
            problems.addAll(unusable.problems());
        }
        try {
            ServerOptions.of(config, _ -> {}).exposure().check();
        } catch (ConfigException exposed) {
            problems.addAll(exposed.problems());
        }
        NodeTls tls = NodeTls.OFF;
        try {
            tls = config.tls()
                    .map(files -> NodeTls.load(files, config.clusterId(), config.nodeId()))
                    .orElse(NodeTls.OFF);
        } catch (TlsFileException unusable) {
            problems.add(String.valueOf(unusable.getMessage()));
        }
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        warnings.addAll(tls.warnings(
                config.settings().clientAddress(), config.settings().kafka()));
        return warnings;
    }

    /**
     * Checks {@code data.dir} without changing it. The node may be running. A missing directory that this user cannot
     * create is only a warning, because systemd creates that of its service.
     *
     * @return the warning, if there is one
     * @throws StorageException if a node of this user would not start with the directory
     */
    public static Optional<String> checkDataDirectory(NodeConfig config) {
        Path directory = config.dataDirectory().toAbsolutePath();
        try {
            Path existing = directory;
            while (!FileKind.exists(existing)) {
                existing = Objects.requireNonNull(existing.getParent(), "the root exists");
            }
            if (!FileKind.isDirectory(existing)) {
                throw new StorageException(existing, "is no directory", null);
            }
            if (!existing.equals(directory)) {
                return whyNotWritable(existing)
                        .map(denied -> "data.dir " + directory + " does not exist, and this user cannot create it");
            }
        } catch (UncheckedIOException e) {
            throw StorageException.of(
                    directory, "cannot open the data directory", Objects.requireNonNull(e.getCause()));
        }
        Optional<IOException> denied = whyNotWritable(directory);
        if (denied.isPresent()) {
            throw StorageException.of(directory, "cannot write to the data directory", denied.get());
        }
        DataDirectory.checkOwner(
                new NioDisk(), directory, config.clusterId(), config.nodeId().value());
        return Optional.empty();
    }

    private static Optional<IOException> whyNotWritable(Path directory) {
        try {
            directory.getFileSystem().provider().checkAccess(directory, AccessMode.WRITE, AccessMode.EXECUTE);
            return Optional.empty();
        } catch (IOException denied) {
            return Optional.of(denied);
        }
    }
}
