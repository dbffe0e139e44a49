/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.data.KeySeparator;
import io.quorate.cli.data.PartitionOption;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.data.SessionFile;
import io.quorate.cli.input.InputOptions;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.Compression;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "append",
        header = "Append the lines, CSV rows or JSON objects of a file or of standard input.",
        description = {
            "A line ends with a newline, which is not part of the record; every other byte is.",
            "An empty line is an empty record. Text after the last newline is a record too. It is marked, so that read"
                    + " reproduces the file byte for byte.",
            "The hash of its key decides the partition of a record. Records without a key go to any partition.",
            "Every format but lines unpacks gzip, and is checked whole before anything is appended; a pipe is"
                    + " copied to $TMPDIR for that. CSV is read as RFC 4180 says, and its cells stay text. A file that can"
                    + " be read in two ways is refused, and the message names the option that decides.",
            "It ends at the first line that fails, and its hint says how to go on with --only-lines. No partition"
                    + " stores a line while an earlier one for that partition is missing."
        })
public final class AppendVerb extends ClientVerb {
    @SuppressWarnings("NullAway.Init") // set by picocli
    @Spec
    private CommandSpec spec;

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "TOPIC[/PARTITION]")
    private String target;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "FILE",
            description = "One after the other. Default: -, which is standard input.")
    private List<String> files = List.of("-");

    @Mixin
    private final InputOptions options = new InputOptions();

    @Option(
            names = "--repartition",
            description =
                    "With --input json or wide: place records by key. Otherwise each keeps the number of its partition,"
                            + " and the topic needs as many partitions, or one.")
    private boolean repartition;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            description = "none, lz4, zstd, snappy or gzip. Default: none, which every consumer can read.")
    private Compression compression = Compression.NONE;

    @Option(
            names = "--expect-offset",
            paramLabel = "OFFSET",
            description =
                    "Append up to 100,000 lines as one batch, and only if the first one gets this offset. Otherwise append"
                            + " nothing, and exit with code 5.")
    private @Nullable Long expectedOffset;

    @Option(
            names = "--only-lines",
            paramLabel = "LINES",
            description = "Append only these lines, such as 5001- or 3,7-9. They count from 1, through all files."
                    + " In CSV and JSON, records are counted.")
    private String onlyLines = "1-";

    @Option(
            names = "--delivery-timeout",
            paramLabel = "DURATION",
            description = "How long a line may wait for its acknowledgement, with all retries. Then the command ends."
                    + " Default: 30s, or --timeout if that is longer.")
    private @Nullable Duration deliveryTimeout;

    @Mixin
    private final PartitionOption partition = new PartitionOption();

    @Mixin
    private final TextOutput output = new TextOutput();

    @Mixin
    private final SessionFile session = new SessionFile();

    @Option(
            names = {"-q", "--quiet"},
            description = "Print no summary unless something fails.")
    private boolean quiet;

    public AppendVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget where = partition.applyTo(PartitionTarget.parseWithoutOffset(target));
        options.prepare();
        KeySeparator separator = options.keySeparator().orElse(null);
        if (repartition && !options.isCopy()) {
            throw CliException.usage("--repartition needs --input json or wide", "other input is always placed by key");
        }
        if (expectedOffset != null && expectedOffset < 0) {
            throw CliException.usage(
                    "--expect-offset " + expectedOffset + " is negative", "an empty partition expects 0");
        }
        ProducerConfig config = producerConfig(where);
        LineNumbers wanted = LineNumbers.parse(onlyLines);
        if (separator != null && separator.looksLikeKey() && !isSeparatorSpeltOut()) {
            terminal()
                    .error("warning: -k names a separator, not a key: each line is cut at \"" + separator
                            + "\". --key sets a key. --key-separator gives no warning");
        }
        options.loadSchemas(context);
        AckLedger ledger = new AckLedger(where.topic(), System::nanoTime);
        try (InputLines input = new InputLines(context, files, wanted, options)) {
            append(where, config, input, ledger);
        }
        if (separator != null && separator.found() == 0 && ledger.sent() > 0) {
            terminal().error("no line has the separator \"" + separator + "\": no record has a key");
        }
        return ExitCode.OK;
    }

    private boolean isSeparatorSpeltOut() {
        return spec.commandLine().getParseResult().expandedArgs().stream()
                .anyMatch(argument -> argument.startsWith("--key-separator"));
    }

    private void append(PartitionTarget where, ProducerConfig config, InputLines input, AckLedger ledger) {
        AppendProgress progress = new AppendProgress(terminal(), ledger, input.isKeyboard());
        AtomicBoolean summarised = new AtomicBoolean();
        Consumer<Boolean> summarise = evenIfQuiet -> {
            progress.close();
            if (!summarised.getAndSet(true) && (!quiet || evenIfQuiet)) {
                printSummary(ledger);
            }
        };
        // SIGINT ends the JVM with exit code 130. The summary of acknowledged records is still useful then.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> summarise.accept(true), "quorate-summary"));
        try (QuorateClient client = connect(Collections.min(List.of(timeout(), config.deliveryTimeout())))) {
            // Checked before any input is read: a misspelled topic must not consume the input.
            TopicInfo topic = client.admin().describeTopic(where.topic());
            session.keep(client.session(), () -> {
                if (expectedOffset == null) {
                    Destinations destinations = new Destinations(
                            client,
                            topic,
                            config.withStopAtFailure(true),
                            repartition,
                            !options.tombstones().isEmpty(),
                            terminal());
                    input.checkAll(destinations::check);
                    progress.start();
                    new LineSender(input, destinations, ledger).sendAll();
                } else {
                    ConditionalLines lines = new ConditionalLines(topic, where);
                    input.forEach((read, number) -> {
                        lines.add(read.record());
                        return true;
                    });
                    progress.start();
                    lines.appendAt(expectedOffset, client, config, ledger);
                    ledger.firstError().ifPresent(error -> {
                        throw CliException.of(error);
                    });
                }
            });
        } catch (CliException e) {
            throw e.reason().equals("DEADLINE_EXCEEDED") && deliveryTimeout == null
                    ? e.withAdvice("--delivery-timeout sets how long append waits")
                    : e;
        } finally {
            summarise.accept(ledger.firstError().isPresent());
        }
    }

    ProducerConfig producerConfig(PartitionTarget where) {
        if (deliveryTimeout != null && deliveryTimeout.isZero()) {
            throw CliException.usage(
                    "--delivery-timeout 0 leaves no time for an answer", "for example --delivery-timeout 10s");
        }
        ProducerConfig defaults = ProducerConfig.DEFAULT;
        ProducerConfig config = defaults.withCompression(compression)
                .withDeliveryTimeout(
                        deliveryTimeout == null
                                ? Collections.max(List.of(timeout(), defaults.deliveryTimeout()))
                                : deliveryTimeout);
        return where.partition().isPresent()
                ? config.withPartition(where.partition().getAsInt())
                : config;
    }

    private void printSummary(AckLedger ledger) {
        if (output.isJson()) {
            terminal().println(Json.write(ledger.json()));
        } else {
            ledger.summary().forEach(terminal()::println);
        }
        terminal().flush();
    }
}
