/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.bench;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Durations;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Progress;
import io.quorate.cli.base.Sizes;
import io.quorate.cli.base.Verb;
import io.quorate.cli.data.PartitionOption;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.local.DevState;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.Producer;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.ReadConsistency;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.TopicOptions;
import io.quorate.client.measure.Readers;
import io.quorate.node.cluster.setup.NodeSettings;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "bench",
        header = "Append at full speed or at a given rate, measure, and check that nothing was lost.",
        description = {
            "By default in a closed loop: --in-flight records are unacknowledged at any time.",
            "With --rate in an open loop: then latency counts from the time at which a record was due.",
            "The topic is created if it is missing.",
            "Exit code 1 if a record failed or --verify found anything wrong."
        })
public final class BenchVerb extends ClientVerb {
    private static final int DEFAULT_RECORD_BYTES = 256;
    private static final int MAX_IN_FLIGHT = 10_000_000;
    private static final long RAW_DISK_LIMIT_NANOS = 10_000_000_000L;
    /** More than a batch of one record needs for its header and key. */
    private static final int BATCH_OVERHEAD_BYTES = 1 << 10;

    /** Optional in the syntax because {@code bench disk} has none. */
    @Parameters(index = "0", arity = "0..1", paramLabel = "TOPIC[/PARTITION]")
    private @Nullable String target;

    @Option(
            names = {"-s", "--record-bytes"},
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "16 bytes to 4 MiB. Default: " + DEFAULT_RECORD_BYTES + ".")
    private @Nullable Integer recordBytes;

    @Option(
            names = "--lines",
            paramLabel = "FILE",
            description =
                    "Send the lines in the first 16 MiB of FILE again and again, each after 16 bytes that identify it.")
    private @Nullable Path lines;

    @Option(
            names = {"-i", "--in-flight"},
            paramLabel = "N",
            defaultValue = "1000",
            description = "Unacknowledged records of the closed loop. Default: ${DEFAULT-VALUE}.")
    private int inFlight;

    @Option(
            names = {"-r", "--rate"},
            paramLabel = "N",
            defaultValue = "0",
            description = "Records per second of the open loop.")
    private double rate;

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = "--for",
            paramLabel = "DURATION",
            defaultValue = "10s",
            description = "How long to measure, the warm-up not counted. Default: ${DEFAULT-VALUE}.")
    private Duration duration;

    @Option(
            names = {"-n", "--records"},
            paramLabel = "N",
            defaultValue = "0",
            description = "How many records to measure, instead of how long.")
    private long records;

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = "--warmup",
            paramLabel = "DURATION",
            defaultValue = "1s",
            description = "Default: ${DEFAULT-VALUE}.")
    private Duration warmup;

    @Option(names = "--keys", description = "Give each record another key. That spreads them evenly, in small batches.")
    private boolean keyed;

    @Mixin
    private final PartitionOption partition = new PartitionOption();

    @Option(
            names = "--partitions",
            paramLabel = "N",
            defaultValue = "3",
            description = "Of the topic if it is created. Default: ${DEFAULT-VALUE}.")
    private int partitions;

    @Mixin
    private final BatchOptions batches = new BatchOptions();

    @Mixin
    private final ReaderOptions readers = new ReaderOptions();

    @Mixin
    private final TransactionOptions transactionOptions = new TransactionOptions();

    /** Empty unless the run writes in transactions. */
    private Optional<TransactionLoad> transactions = Optional.empty();

    @Option(
            names = "--verify",
            description =
                    "Read everything back and count what is lost, duplicated, reordered, moved or corrupted. Order counts only with --keys or one partition.")
    private boolean verify;

    @Option(
            names = "--raw-disk",
            paramLabel = "DIR",
            description =
                    "Afterwards write as many bytes to three files in DIR, through the cache and directly, over blocks "
                            + "written before and at the end, and compare.")
    private @Nullable Path rawDisk;

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = "--raw-chunk-bytes",
            paramLabel = "SIZE",
            defaultValue = "256KiB",
            converter = Sizes.class,
            description = "With --raw-disk: written to a file before it is forced. Default: ${DEFAULT-VALUE}.")
    private Integer rawChunkBytes;

    @Mixin
    private final TextOutput output = new TextOutput();

    public BenchVerb(CliContext context) {
        super(context);
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new BenchDiskVerb(context));
    }

    @Override
    public Integer call() {
        if (target == null) {
            throw CliException.usage("no topic named", "quorate bench TOPIC; it is created if it is missing");
        }
        PartitionTarget where = partition.applyTo(PartitionTarget.parseWithoutOffset(target));
        Load load = load();
        readers.check();
        transactions = transactionOptions.load(load, verify, readers.hasAny());
        Bootstrap bootstrap = bootstrap();
        BenchRecord form = form();
        AckBook book = verify ? new AckBook() : null;
        Measurement measurement = new Measurement(book);
        BenchReport report;
        Path devDirectory = context.workingDirectory().resolve(DevState.DEFAULT_DIRECTORY);
        try (QuorateClient client = connect();
                MachineWatch machine = new MachineWatch(devDirectory, bootstrap.addresses(), terminal()::error)) {
            TopicInfo topic = createIfMissing(client, where.topic(), form);
            readers.check(topic.name(), partitionsOf(topic, where));
            Map<Integer, Long> begin = verify ? tails(client, topic, where) : Map.of();
            if (readers.isFromStart() && appends()) {
                append(client, topic, where, load, form, measurement, machine);
            }
            Run run = readers.isFromStart()
                    ? readFromStart(client, topic, where, machine)
                    : append(client, topic, where, load, form, measurement, machine);
            Optional<Verification.Result> verification =
                    book != null ? Optional.of(verify(client, topic, where, begin, form, book)) : Optional.empty();
            List<DiskBaseline.Result> disk = rawDisk == null ? List.of() : rawDisk(measurement, form);
            report = report(where, topic, form, measurement, run, verification, disk);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new QuorateException("INTERRUPTED", "interrupted", false, QuorateException.Outcome.UNKNOWN, e);
        }
        if (output.isJson()) {
            terminal().println(Json.write(report.json()));
        } else {
            report.lines().forEach(terminal()::println);
        }
        return judge(report, measurement);
    }

    private BenchRecord form() {
        long runId = new SecureRandom().nextLong() | 1; // never 0
        if (lines != null) {
            if (recordBytes != null) {
                throw CliException.usage("the lines of --lines have their own sizes", "leave out --record-bytes");
            }
            return BenchRecord.ofLines(runId, context.workingDirectory().resolve(lines));
        }
        int sizeBytes = recordBytes == null ? DEFAULT_RECORD_BYTES : recordBytes;
        if (sizeBytes < BenchRecord.MIN_BYTES || sizeBytes > BenchRecord.MAX_BYTES) {
            throw CliException.usage("--record-bytes " + sizeBytes + " is not 16 bytes to 4 MiB", "for example 1KiB");
        }
        return new BenchRecord(runId, sizeBytes);
    }

    private Load load() {
        if (inFlight < 1 || inFlight > MAX_IN_FLIGHT) {
            throw CliException.usage("--in-flight " + inFlight + " is not 1 to " + MAX_IN_FLIGHT, "for example 1000");
        }
        if (rate < 0 || records < 0) {
            throw CliException.usage(
                    "--rate and --records cannot be negative", "leave out the one that you do not need");
        }
        if (!appends() && (verify || rate > 0 || rawDisk != null)) {
            String option = verify ? "--verify" : rate > 0 ? "--rate" : "--raw-disk";
            throw CliException.usage(
                    option + " needs appends, and --from-start makes none without --records",
                    "add --records 200000, or leave out " + option);
        }
        if (rawDisk != null) {
            BenchDiskVerb.checkChunk(rawChunkBytes, "--raw-chunk-bytes");
        }
        return new Load(
                rate, inFlight, records, duration.toNanos(), readers.isFromStart() ? 0 : warmup.toNanos(), keyed);
    }

    private boolean appends() {
        return !readers.isFromStart() || records > 0;
    }

    private TopicInfo createIfMissing(QuorateClient client, String topic, BenchRecord form) {
        try {
            TopicInfo there = client.admin().describeTopic(topic);
            if (appends()) {
                terminal().error("topic " + topic + " exists already: the records of this run are added to it");
            }
            return there;
        } catch (QuorateException e) {
            if (!e.reason().equals("UNKNOWN_TOPIC")) {
                throw e;
            }
            int batchBytes = form.meanBytes() + BATCH_OVERHEAD_BYTES;
            TopicOptions options = batchBytes > NodeSettings.DEFAULT_MAX_BATCH_BYTES
                    ? TopicOptions.NONE.withMaxBatchBytes(batchBytes)
                    : TopicOptions.NONE;
            return client.admin().createTopic(topic, partitions, 0, options);
        }
    }

    /** The figures of the readers and of the machine. */
    private record Run(Optional<Delivery> delivery, MachineWatch.Result machine) {}

    private Run append(
            QuorateClient client,
            TopicInfo topic,
            PartitionTarget where,
            Load load,
            BenchRecord form,
            Measurement measurement,
            MachineWatch machine)
            throws InterruptedException {
        if (transactions.isPresent()) {
            try (Progress progress = new Progress(terminal(), () -> measurement.progress(System.nanoTime()))) {
                transactions
                        .get()
                        .run(
                                client,
                                batches.producerConfig(OptionalInt.empty()),
                                topic.name(),
                                List.copyOf(partitionsOf(topic, where)),
                                form,
                                measurement,
                                progress,
                                machine::start);
                return new Run(Optional.empty(), machine.stop());
            }
        }
        try (Readers following = readers.startFollowing(clientConfig(), topic.name(), partitionsOf(topic, where));
                Progress progress = new Progress(terminal(), () -> measurement.progress(System.nanoTime()));
                Producer producer = client.producer(where.topic(), batches.producerConfig(where.partition()))) {
            load.run(
                    producer,
                    form,
                    measurement,
                    following,
                    progress,
                    readers.isFromStart() ? () -> {} : machine::start);
            Delivery delivery = new Delivery(
                    following.count(),
                    readers.describe(),
                    false,
                    following.count() * measurement.measured(),
                    measurement.nanosSinceWarmUp(System.nanoTime()));
            return new Run(following.count() == 0 ? Optional.empty() : Optional.of(delivery), machine.stop());
        }
    }

    private Run readFromStart(QuorateClient client, TopicInfo topic, PartitionTarget where, MachineWatch machine)
            throws InterruptedException {
        Set<Integer> partitions = partitionsOf(topic, where);
        if (partitions.stream()
                .map(number -> client.admin().tail(topic.name(), number))
                .allMatch(tail -> tail.lowWatermark() == tail.highWatermark())) {
            throw CliException.usage(topic.name() + " has no records to read", "append some first: --records 200000");
        }
        try (Readers reading = readers.startFromStart(clientConfig(), topic.name(), partitions)) {
            reading.awaitEach(1);
            TimeUnit.NANOSECONDS.sleep(warmup.toNanos());
            machine.start();
            long start = System.nanoTime();
            long before = reading.delivered();
            TimeUnit.NANOSECONDS.sleep(duration.toNanos());
            Delivery delivery = new Delivery(
                    reading.count(), readers.describe(), true, reading.delivered() - before, System.nanoTime() - start);
            return new Run(Optional.of(delivery), machine.stop());
        }
    }

    /** The partitions to which the run may append. */
    @SuppressWarnings("MixedMutabilityReturnType")
    private static Set<Integer> partitionsOf(TopicInfo topic, PartitionTarget where) {
        if (where.partition().isPresent()) {
            return Set.of(where.partition().getAsInt());
        }
        Set<Integer> all = new TreeSet<>();
        topic.partitions().forEach(partition -> all.add(partition.partition()));
        return all;
    }

    /** The next offset of each partition to which the run may append. */
    private static Map<Integer, Long> tails(QuorateClient client, TopicInfo topic, PartitionTarget where) {
        Map<Integer, Long> tails = new TreeMap<>();
        for (int number : partitionsOf(topic, where)) {
            tails.put(number, client.admin().tail(topic.name(), number).highWatermark());
        }
        return tails;
    }

    private Verification.Result verify(
            QuorateClient client,
            TopicInfo topic,
            PartitionTarget where,
            Map<Integer, Long> begin,
            BenchRecord form,
            AckBook book) {
        Map<Integer, Long> end = tails(client, topic, where);
        Verification verification =
                new Verification(form, book, keyed || begin.size() == 1 || transactions.isPresent());
        begin.forEach((number, from) -> {
            long until = requireNonNull(end.get(number));
            // Another producer's open transaction must not hide plain records.
            ReaderConfig config = new ReaderConfig(Position.offset(from), OptionalLong.of(until), 0, false)
                    .with(transactions.isPresent() ? ReadConsistency.LEADER : ReadConsistency.READ_UNCOMMITTED);
            try (Reader reader = client.reader(topic.name(), number, config)) {
                while (!reader.isFinished()) {
                    reader.poll(timeout()).forEach(record -> {
                        verification.onRecord(record);
                        transactions.ifPresent(load -> load.onRecord(form, record));
                    });
                }
                if (reader.heldBackAt().orElse(until) < until) {
                    throw CliException.failed(
                            "TRANSACTION_PENDING",
                            "the run cannot be verified: another producer has a transaction open in " + topic.name()
                                    + "/" + number,
                            "use a topic to which nobody else writes");
                }
            }
        });
        return verification.result();
    }

    private List<DiskBaseline.Result> rawDisk(Measurement measurement, BenchRecord form) {
        long bytes = Math.max(1, measurement.measured() * form.meanBytes());
        return new DiskBaseline(context.workingDirectory().resolve(rawDisk), 3, rawChunkBytes)
                .run(List.of(RawWrite.values()), bytes, RAW_DISK_LIMIT_NANOS);
    }

    private BenchReport report(
            PartitionTarget where,
            TopicInfo topic,
            BenchRecord form,
            Measurement measurement,
            Run run,
            Optional<Verification.Result> verification,
            List<DiskBaseline.Result> disk) {
        String spread = where.partition().isPresent()
                ? "partition " + where.partition().getAsInt()
                : topic.partitions().size() + (topic.partitions().size() == 1 ? " partition" : " partitions");
        String size = String.format(
                Locale.ROOT, " · %,d-byte records%s · ", form.meanBytes(), lines == null ? "" : " on average");
        String loop = rate > 0
                ? String.format(Locale.ROOT, "open loop, %,.0f records/s", rate)
                : "closed loop"
                        + (transactions.isPresent() ? "" : String.format(Locale.ROOT, ", %,d in flight", inFlight));
        String shape = spread + size + batches.describe() + loop
                + transactions.map(load -> ", " + load.describe()).orElse("") + " · warm-up "
                + Durations.format(warmup.toNanos());
        return new BenchReport(
                topic.name(),
                appends() ? shape : "nothing appended",
                form.meanBytes(),
                measurement.measured(),
                measurement.acknowledged(),
                measurement.failed(),
                measurement.failures(),
                measurement.elapsedNanos(),
                measurement.longestPauseNanos(),
                measurement.latencyMicros(),
                run.delivery(),
                run.machine(),
                verification,
                transactions.map(TransactionLoad::result),
                disk);
    }

    private static int judge(BenchReport report, Measurement measurement) {
        if (!report.isClean()) {
            throw CliException.failed(
                    "VERIFICATION_FAILED",
                    "the records that were read differ from those that were acknowledged",
                    "this must never happen: keep the data directories and the nodes' logs, and report it");
        }
        measurement.firstError().ifPresent(error -> {
            throw CliException.of(error);
        });
        return ExitCode.OK;
    }
}
