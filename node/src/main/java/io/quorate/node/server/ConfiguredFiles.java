/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server;

import io.quorate.node.config.ConfigException;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.protocol.tls.NodeTls;
import io.quorate.wire.tls.TlsFileException;
import java.util.ArrayList;
import java.util.List;

/** Reads the files that a configuration names as a start does, without starting a node. */
public final class ConfiguredFiles {
    private ConfiguredFiles() {}

    /**
     * Returns the warnings that a node would give about these files.
     *
     * @throws ConfigException if a node would not start with them
     */
    public static List<String> check(NodeConfig config) {
        List<String> problems = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        try {
            config.adminFile().ifPresent(file -> AdminFile.read(file, warnings::add));
        } catch (ConfigException unusable) {
            problems.addAll(unusable.problems());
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
        warnings.addAll(tls.warnings(config.settings().clientAddress()));
        return warnings;
    }
}
