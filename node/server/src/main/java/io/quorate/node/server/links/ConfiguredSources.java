/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.links;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.config.EffectiveConfig;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.links.source.LinkSources;
import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.links.source.SourceProtocol;
import java.nio.file.Path;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.regex.Pattern;

/** The sources of links in a node's {@code links.sources_dir}. The module for Kafka's protocol is loaded only when one is opened. */
public final class ConfiguredSources implements LinkSources {
    /** Such a name cannot leave the directory, and fits into a file's name. */
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9._-]{0,199}");

    private final Optional<Path> directory;
    private final int nodeId;

    /** That of the thread which starts the node. The test kit gives it a loader with its own copy of Kafka's library. */
    private final ClassLoader libraries = Thread.currentThread().getContextClassLoader();

    ConfiguredSources(Optional<Path> directory, int nodeId) {
        this.directory = directory;
        this.nodeId = nodeId;
    }

    /** @param configuration that of the server's options */
    public static LinkSources of(Optional<EffectiveConfig> configuration, int nodeId) {
        return new ConfiguredSources(NodeConfig.linkSourcesDirectory(configuration), nodeId);
    }

    @Override
    public Result<SourceCalls> open(String source) {
        if (!NAME.matcher(source).matches()) {
            return refused(
                    Reason.INVALID_ARGUMENT,
                    "the name of a source has 1 to 200 letters, digits, '.', '_' or '-', and begins with"
                            + " neither '.' nor '-'; give the name of its file without .properties");
        }
        String file = source + ".properties";
        if (directory.isEmpty()) {
            return refused(
                    Reason.SOURCE_UNAVAILABLE,
                    "node " + nodeId
                            + " may call no source; set links.sources_dir on each node to a directory with the file "
                            + file + ", and restart the node");
        }
        Optional<SourceProtocol> protocol =
                ServiceLoader.load(SourceProtocol.class, libraries).findFirst();
        if (protocol.isEmpty()) {
            return refused(
                    Reason.SOURCE_UNAVAILABLE,
                    "node " + nodeId + " lacks the library quorate-kafka, which links need; add it to the class path");
        }
        return new Result.Ok<>(
                protocol.get().open(directory.get().resolve(file), "quorate-n" + nodeId + "-source-" + source));
    }

    private static Result<SourceCalls> refused(Reason reason, String message) {
        return new Result.Refused<>(Refusal.of(reason, message));
    }
}
