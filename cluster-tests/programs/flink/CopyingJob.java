/* SPDX-License-Identifier: Apache-2.0 */
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies the topic "flink-in" to "flink-out" exactly once, in a Flink cluster within this JVM. It goes on at its last
 * checkpoint. The arguments are the cluster, a file with settings of the producer, the directory for checkpoints, and
 * optionally a savepoint to begin with.
 *
 * <p>A line of input ends the checkpoints. At the end of its input the job stops with a savepoint, and prints its path.
 */
public final class CopyingJob {
    /** Has a permit for each record since the last checkpoint. */
    private static final Semaphore COPIED = new Semaphore(0);

    /** A checkpoint needs its one permit. */
    private static final Semaphore TURN = new Semaphore(1, true);

    public static final class Counter implements MapFunction<String, String>, CheckpointedFunction {
        @Override
        public String map(String value) {
            COPIED.release();
            return value;
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) {
            COPIED.drainPermits();
        }

        @Override
        public void initializeState(FunctionInitializationContext context) {}
    }

    public static void main(String[] arguments) throws Exception {
        Path checkpoints = Path.of(arguments[2]);
        Configuration config = Configuration.fromMap(Map.of(
                "parallelism.default", "1",
                "execution.checkpointing.interval", "365 d",
                "execution.checkpointing.dir", checkpoints.toUri().toString(),
                "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
                "io.tmp.dirs", checkpoints.toString(),
                "jobmanager.bind-host", "127.0.0.1",
                "rest.bind-address", "127.0.0.1",
                "rest.bind-port", "0",
                "pekko.ask.timeout", "10 min",
                "heartbeat.timeout", "10 min"));
        JobGraph job = job(config, arguments[0], Path.of(arguments[1]));
        Optional<String> start = arguments.length > 3
                ? Optional.of(arguments[3])
                : lastCheckpoint(checkpoints).map(last -> last.toUri().toString());
        start.ifPresent(path -> job.setSavepointRestoreSettings(SavepointRestoreSettings.forPath(path)));
        MiniCluster flink = new MiniCluster(new MiniClusterConfiguration.Builder()
                .setConfiguration(config)
                .setNumSlotsPerTaskManager(1)
                .build());
        flink.start();
        flink.submitJob(job).get();
        new Thread(() -> makeCheckpoints(flink, job)).start();

        boolean hasLine = System.in.read() >= 0;
        TURN.acquire();
        if (hasLine) {
            System.out.println("no more checkpoints");
            System.in.readAllBytes();
        }
        String savepoints = checkpoints.resolveSibling("savepoints").toUri().toString();
        System.out.println(flink.stopWithSavepoint(job.getJobID(), savepoints, false, SavepointFormatType.CANONICAL)
                .get());
        System.exit(0);
    }

    /** A checkpoint comes only after records. So the last one has transactions, which a restored job commits again. */
    private static void makeCheckpoints(MiniCluster flink, JobGraph job) {
        while (true) {
            COPIED.acquireUninterruptibly();
            TURN.acquireUninterruptibly();
            try {
                flink.triggerCheckpoint(job.getJobID()).join();
            } catch (CompletionException failure) {
                System.err.println("no checkpoint: " + failure);
                COPIED.release();
            }
            TURN.release();
        }
    }

    private static JobGraph job(Configuration config, String cluster, Path producerSettings) throws IOException {
        Properties producer = new Properties();
        producer.load(Files.newBufferedReader(producerSettings));
        KafkaSource<String> source = KafkaSource.<String>builder()
                .setBootstrapServers(cluster)
                .setTopics("flink-in")
                .setGroupId("flink")
                .setProperty("enable.metrics.push", "false")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        StreamExecutionEnvironment environment = new StreamExecutionEnvironment(config);
        DataStream<String> values = environment
                .fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(new Counter());
        // The strategies differ in how a restored sink finds open transactions. Each gets its share of the keys.
        TransactionNamingStrategy[] strategies = TransactionNamingStrategy.values();
        int sinks = strategies.length;
        for (TransactionNamingStrategy strategy : strategies) {
            values.filter(value -> Integer.parseInt(keyOf(value)) % sinks == strategy.ordinal())
                    .sinkTo(KafkaSink.<String>builder()
                            .setBootstrapServers(cluster)
                            .setKafkaProducerConfig(producer)
                            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                            .setTransactionalIdPrefix("flink-" + strategy)
                            .setTransactionNamingStrategy(strategy)
                            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder()
                                    .setTopic("flink-out")
                                    .setKeySerializationSchema(
                                            (String value) -> keyOf(value).getBytes(StandardCharsets.UTF_8))
                                    .setValueSerializationSchema(new SimpleStringSchema())
                                    .build())
                            .build());
        }
        return environment.getStreamGraph().getJobGraph();
    }

    /** The last digit. */
    private static String keyOf(String value) {
        return value.substring(value.length() - 1);
    }

    /** A complete checkpoint has the file JOB/chk-NUMBER/_metadata. */
    private static Optional<Path> lastCheckpoint(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.endsWith("_metadata"))
                    .map(Path::getParent)
                    .max(Comparator.comparing(
                            checkpoint -> Long.parseLong(checkpoint.getFileName().toString().replace("chk-", ""))));
        }
    }
}
