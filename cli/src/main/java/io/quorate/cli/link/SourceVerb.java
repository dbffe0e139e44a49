/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Progress;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.link.LinkInfo;
import io.quorate.node.links.proof.SourceReader;
import io.quorate.node.links.proof.SourceWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.Timer;
import java.util.TimerTask;
import java.util.TreeSet;
import java.util.function.Supplier;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A verb that calls the source of a link by itself. */
abstract class SourceVerb extends ClientVerb {
    private static final long PAINT_MILLIS = 200;

    interface Work<T> {
        T run() throws IOException;
    }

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
            source = opener().open(context.workingDirectory().resolve(file), timeout());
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

    /** Only {@link #openSource} checks which cluster the file leads to. */
    final SourceWriter openWriter() throws IOException {
        try {
            return opener().openWriter(context.workingDirectory().resolve(file), timeout());
        } catch (IllegalArgumentException e) {
            throw CliException.usage(e.getMessage(), "correct the file of --source");
        }
    }

    private static SourceReader.Opener opener() {
        return ServiceLoader.load(SourceReader.Opener.class)
                .findFirst()
                .orElseThrow(() -> CliException.failed(
                        "NO_KAFKA", "the library quorate-kafka is missing", "install the whole release"));
    }

    final CliException denied(SourceWriter.DeniedException e, String rights) {
        return new CliException(
                ExitCode.DENIED, "PERMISSION_DENIED", e.getMessage(), "the login in " + file + " needs " + rights, e);
    }

    /** @param topics none means all of the link */
    final Set<String> choose(LinkInfo info, List<String> topics) {
        Set<String> all = new TreeSet<>();
        info.topics().forEach(topic -> all.add(topic.name()));
        for (String topic : topics) {
            if (!all.contains(topic)) {
                throw CliException.notFound(
                        "UNKNOWN_TOPIC",
                        "link " + link + " has no topic " + topic,
                        "quorate link describe NAME shows its topics");
            }
        }
        return topics.isEmpty() ? all : new TreeSet<>(topics);
    }

    /** @param text is called by another thread */
    final <T> T withProgress(Supplier<String> text, Work<T> work) throws IOException {
        Timer painter = new Timer("quorate-progress", /* isDaemon= */ true);
        try (Progress progress = new Progress(terminal(), text)) {
            painter.schedule(
                    new TimerTask() {
                        @Override
                        public void run() {
                            progress.tick();
                        }
                    },
                    PAINT_MILLIS,
                    PAINT_MILLIS);
            return work.run();
        } finally {
            painter.cancel();
        }
    }
}
