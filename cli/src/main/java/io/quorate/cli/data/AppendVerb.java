/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Progress;
import io.quorate.cli.data.LineReader.LineTooLongException;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.Compression;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "append",
        header = "Append lines of a file or of standard input, one record per line.",
        description = {
            "A line ends with a newline, which is not part of the record; every other byte is.",
            "An empty line is an empty record. Text after the last newline is a record too. It is marked, so that read"
                    + " reproduces the file byte for byte.",
            "The hash of its key decides the partition of a record. Records without a key go to any partition."
        })
public final class AppendVerb extends ClientVerb {
    /** Far above the limit of any cluster. The client library reports that limit. */
    private static final int MAX_LINE_BYTES = 16 << 20;

    private static final String STANDARD_INPUT = "-";

    @SuppressWarnings("NullAway.Init") // picocli requires a value
    @Parameters(index = "0", paramLabel = "TOPIC[/PARTITION]")
    private String target;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "FILE",
            description = "One after the other. Default: -, which is standard input.")
    private List<String> files = List.of("-");

    @Option(
            names = {"-k", "--key-separator"},
            paramLabel = "SEP",
            description =
                    "The text before the first SEP in a line is the key. A line without SEP has no key. \\t is a tab,"
                            + " \\xHH any byte.")
    private @Nullable String keySeparator;

    @Option(
            names = "--compression",
            paramLabel = "CODEC",
            description = "none, lz4, zstd, snappy or gzip. Default: lz4.")
    private Compression compression = ProducerConfig.DEFAULT.compression();

    @Option(
            names = "--expect-offset",
            paramLabel = "OFFSET",
            description = "Append all lines as one batch, and only if the first one gets this offset. Otherwise append"
                    + " nothing, and exit with code 5.")
    private @Nullable Long expectedOffset;

    @Mixin
    private final PartitionOption partition = new PartitionOption();

    @Mixin
    private final TextOutput output = new TextOutput();

    @Option(
            names = {"-q", "--quiet"},
            description = "Print no summary unless something fails.")
    private boolean quiet;

    /** Removed from the terminal before a summary is printed, also after an interrupt. */
    private volatile @Nullable Progress progress;

    public AppendVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        PartitionTarget where = partition.applyTo(PartitionTarget.parseWithoutOffset(target));
        KeySeparator separator = keySeparator == null ? null : new KeySeparator(keySeparator);
        if (expectedOffset != null && expectedOffset < 0) {
            throw CliException.usage(
                    "--expect-offset " + expectedOffset + " is negative", "an empty partition expects 0");
        }
        files.stream().filter(file -> !file.equals(STANDARD_INPUT)).forEach(this::check);
        try {
            return append(where, separator);
        } catch (LineTooLongException e) {
            throw CliException.usage(e.getMessage(), "records end at newlines; is this a text file?");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private int append(PartitionTarget where, @Nullable KeySeparator separator) throws IOException {
        AckLedger ledger = new AckLedger(where.topic(), System::nanoTime);
        AtomicBoolean summarised = new AtomicBoolean();
        // SIGINT ends the JVM with exit code 130. The summary of acknowledged records is still useful then.
        Thread onInterrupt = new Thread(() -> printSummary(ledger, summarised, true), "quorate-summary");
        Runtime.getRuntime().addShutdownHook(onInterrupt);
        try (QuorateClient client = connect()) {
            // Checked before any input is read: a misspelled topic must not consume the input.
            TopicInfo topic = client.admin().describeTopic(where.topic());
            if (expectedOffset == null) {
                send(client, where, separator, ledger);
            } else {
                ConditionalLines lines = new ConditionalLines(topic, where);
                readRecords(separator, (record, place) -> {
                    lines.add(record);
                    return true;
                });
                lines.appendAt(expectedOffset, client, producerConfig(where), ledger);
            }
        } finally {
            printSummary(ledger, summarised, ledger.firstError().isPresent());
        }
        ledger.firstError().ifPresent(error -> {
            throw CliException.of(error, ledger.firstErrorPlace());
        });
        if (separator != null && separator.found() == 0 && ledger.sent() > 0) {
            terminal().error("no line has the separator \"" + keySeparator + "\": no record has a key");
        }
        return ExitCode.OK;
    }

    /** The producer's settings. {@code --timeout} can lengthen the delivery timeout, but not shorten it. */
    ProducerConfig producerConfig(PartitionTarget where) {
        ProducerConfig defaults = ProducerConfig.DEFAULT;
        return new ProducerConfig(
                        where.partition(),
                        defaults.linger(),
                        defaults.batchBytes(),
                        defaults.maxBufferedBytes(),
                        defaults.maxInflightBatches(),
                        timeout().compareTo(defaults.deliveryTimeout()) > 0 ? timeout() : defaults.deliveryTimeout())
                .withCompression(compression);
    }

    private void send(QuorateClient client, PartitionTarget where, @Nullable KeySeparator separator, AckLedger ledger)
            throws IOException {
        ProducerConfig config = producerConfig(where);
        Progress shown = new Progress(terminal(), ledger::progress);
        progress = shown;
        try (shown;
                Producer producer = client.producer(where.topic(), config)) {
            readRecords(separator, (record, place) -> {
                if (ledger.firstError().isPresent()) {
                    return false; // later records would be out of order
                }
                ledger.onSend();
                Producer.Callback callback = (result, error) -> ledger.onCompletion(result, error, place);
                try {
                    producer.send(record, callback);
                } catch (QuorateException refused) {
                    callback.onCompletion(null, refused);
                }
                shown.tick();
                return true;
            });
            producer.flush();
        }
    }

    private interface RecordSink {
        /** Takes a record and the description of its place in the input. Returns whether to continue. */
        boolean accept(LogRecord record, Supplier<String> place);
    }

    private void readRecords(@Nullable KeySeparator separator, RecordSink sink) throws IOException {
        for (String file : files) {
            try (InputStream in = open(file)) {
                LineReader lines = new LineReader(in, MAX_LINE_BYTES);
                long number = 0;
                for (byte[] line = lines.readLine(); line != null; line = lines.readLine()) {
                    LogRecord record = separator == null ? LogRecord.of(line) : separator.split(line);
                    long at = ++number;
                    if (!sink.accept(
                            lines.lastWasUnterminated() ? LineEnd.none(record) : record, () -> place(file, at))) {
                        return;
                    }
                }
            }
        }
    }

    private String place(String file, long line) {
        return "line " + line + (files.size() > 1 ? " of " + file : "");
    }

    private void printSummary(AckLedger ledger, AtomicBoolean summarised, boolean evenIfQuiet) {
        if (!summarised.compareAndSet(false, true) || quiet && !evenIfQuiet) {
            return;
        }
        if (progress != null) {
            progress.close();
        }
        if (output.isJson()) {
            terminal().println(Json.write(ledger.json()));
        } else {
            ledger.summary().forEach(terminal()::println);
        }
        terminal().flush();
    }

    /** Checks a file before anything is appended: otherwise a missing file would be noticed half-way. */
    private void check(String file) {
        Path path = context.workingDirectory().resolve(file);
        if (Files.isDirectory(path)) {
            throw CliException.usage(path + " is a directory", "name files, or - for standard input");
        }
        if (!Files.exists(path)) {
            throw new CliException(ExitCode.NOT_FOUND, "NO_SUCH_FILE", "there is no file " + path, "", null);
        }
    }

    private InputStream open(String file) throws IOException {
        return file.equals(STANDARD_INPUT)
                ? terminal().in()
                : Files.newInputStream(context.workingDirectory().resolve(file));
    }
}
