/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.link.LinkInfo;
import io.quorate.node.links.proof.SourceReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A verb that reads the source of a link by itself. */
abstract class SourceVerb extends ClientVerb {
    @Parameters(paramLabel = "LINK", description = "Its name.")
    String link = "";

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Option(
            names = "--source",
            paramLabel = "FILE",
            required = true,
            description = "A file that describes the source, as those in links.sources_dir do.")
    private Path file;

    @Mixin
    final TextOutput output = new TextOutput();

    SourceVerb(CliContext context) {
        super(context);
    }

    /** Refuses a file that leads to another cluster than the link's. A copy would always equal itself. */
    final SourceReader openSource(LinkInfo info) throws IOException {
        SourceReader source;
        try {
            source = ServiceLoader.load(SourceReader.Opener.class)
                    .findFirst()
                    .orElseThrow(() -> CliException.failed(
                            "NO_KAFKA", "the library quorate-kafka is missing", "install the whole release"))
                    .open(context.workingDirectory().resolve(file), timeout());
        } catch (IllegalArgumentException e) {
            throw CliException.usage(e.getMessage(), "correct the file of --source");
        }
        try {
            String found = source.clusterId();
            if (!found.equals(info.sourceClusterId())) {
                throw CliException.precondition(
                        "WRONG_SOURCE",
                        file + " leads to cluster " + found + ", but link " + link + " copies from "
                                + info.sourceClusterId(),
                        "give the file that the nodes have for this link");
            }
            return source;
        } catch (IOException e) {
            source.close();
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "SOURCE_UNAVAILABLE",
                    e.getMessage(),
                    "this machine must reach the source's brokers; check the addresses and the login in " + file,
                    e);
        } catch (RuntimeException e) {
            source.close();
            throw e;
        }
    }
}
