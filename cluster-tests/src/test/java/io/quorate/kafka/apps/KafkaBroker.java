/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.apps;

import io.quorate.cli.base.LoopbackPorts;
import io.quorate.kafka.clients.Driver;
import io.quorate.kafka.clients.Programs;
import io.quorate.live.LiveCluster;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.jspecify.annotations.Nullable;

/** One process of a real Kafka. The first one is broker and controller. */
public final class KafkaBroker implements AutoCloseable {
    /** The current release, and the older ones from which a link must copy. */
    public enum Release {
        V4_4("kafka-broker"),
        V3_9("kafka-broker-3.9"),
        /** It has transactions only with ZooKeeper. */
        V2_8("kafka-broker-2.8");

        private final String program;

        Release(String program) {
            this.program = program;
        }
    }

    private static final String CONTROLLER_AND_BROKER = """
            process.roles=broker,controller
            listeners=PLAINTEXT://%1$s,CONTROLLER://%2$s,SASL_PLAINTEXT://%4$s
            """;
    private static final String ONLY_BROKER = """
            process.roles=broker
            listeners=PLAINTEXT://%1$s
            """;

    private final List<Integer> ports = LiveCluster.freePorts(3);
    private final Release release;
    private final String clusterId;
    private final String config;
    private Driver process;

    /**
     * Starts the process, and does not wait for it.
     *
     * @param settings further lines of its properties
     */
    public KafkaBroker(Path directory, String... settings) throws IOException {
        this(Release.V4_4, directory, settings);
    }

    KafkaBroker(Release release, Path directory, String... settings) throws IOException {
        this(release, 1, null, directory, settings);
    }

    /** @param controller null if it is its own */
    private KafkaBroker(Release release, int id, @Nullable KafkaBroker controller, Path directory, String... settings)
            throws IOException {
        this.release = release;
        clusterId = controller == null ? Uuid.randomUuid().toString() : controller.clusterId;
        String roles = release == Release.V2_8 ? """
                broker.id=1
                listeners=PLAINTEXT://%1$s,SASL_PLAINTEXT://%4$s
                zookeeper.connect=%2$s
                zookeeper.connection.timeout.ms=120000
                """ : """
                node.id=%7$d
                controller.listener.names=CONTROLLER
                listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
                controller.quorum.voters=1@%2$s
                """;
        if (release != Release.V2_8) {
            roles += controller == null ? CONTROLLER_AND_BROKER : ONLY_BROKER;
        }
        String template = roles + """
                sasl.enabled.mechanisms=SCRAM-SHA-256
                listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=%6$s required;
                log.dirs=%3$s
                log.cleaner.dedupe.buffer.size=2097152
                group.initial.rebalance.delay.ms=0
                offsets.topic.num.partitions=1
                offsets.topic.replication.factor=1
                transaction.state.log.num.partitions=1
                transaction.state.log.replication.factor=1
                transaction.state.log.min.isr=1
                %5$s
                """;
        config = Files.writeString(
                        directory.resolve("broker.properties"),
                        template.formatted(
                                address(),
                                "127.0.0.1:" + (controller == null ? this : controller).ports.get(1),
                                directory.resolve("broker"),
                                saslAddress(),
                                String.join("\n", settings),
                                ScramLoginModule.class.getName(),
                                id))
                .toString();
        if (release == Release.V2_8) {
            Path zooKeeper = Files.writeString(directory.resolve("zookeeper.properties"), """
                    clientPortAddress=127.0.0.1
                    clientPort=%d
                    dataDir=%s
                    admin.enableServer=false
                    forceSync=no
                    """.formatted(
                            ports.get(1), directory.resolve("zookeeper")));
            process = start(RunWithZooKeeper.class.getName(), config, zooKeeper.toString());
        } else {
            process = start(FormatAndRun.class.getName(), config, clusterId);
        }
    }

    private Driver start(String mainClass, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(Programs.java(release.program, mainClass));
        command.addAll(List.of(arguments));
        return Driver.inProcess(command);
    }

    /** Starts a further broker of this controller, and does not wait for it. It needs a release without ZooKeeper. */
    KafkaBroker addBroker(int id, Path directory, String... settings) throws IOException {
        return new KafkaBroker(release, id, this, Files.createDirectory(directory.resolve("broker-" + id)), settings);
    }

    /** Sends SIGKILL. */
    void kill() {
        process.kill();
    }

    /** Starts a killed process again. It needs a release without ZooKeeper. */
    void restart() throws IOException {
        process.close();
        process = start("kafka.Kafka", config);
        awaitListening();
    }

    public String address() {
        return "127.0.0.1:" + ports.get(0);
    }

    /** The address of the listener that takes logins. */
    public String saslAddress() {
        return "127.0.0.1:" + ports.get(2);
    }

    public void awaitListening() {
        process.await("Kafka listens", () -> LoopbackPorts.isListening(ports.get(0)));
    }

    /** Kafka's storage tool loads much of the broker, so both run in one JVM. The arguments are the file of properties and the cluster's id. */
    public static final class FormatAndRun {
        private FormatAndRun() {}

        public static void main(String[] arguments) throws ReflectiveOperationException {
            String[] format = {"format", "--cluster-id=" + arguments[1], "--config=" + arguments[0]};
            Object status = Class.forName("kafka.tools.StorageTool")
                    .getMethod("execute", String[].class, PrintStream.class)
                    .invoke(null, format, System.err);
            if (!status.equals(0)) {
                throw new IllegalStateException("the storage tool has ended with " + status);
            }
            Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object)
                    new String[] {arguments[0]});
        }
    }

    /** The arguments are the files of properties of the broker and of ZooKeeper. */
    public static final class RunWithZooKeeper {
        private RunWithZooKeeper() {}

        public static void main(String[] arguments) {
            new Thread(() -> run("org.apache.zookeeper.server.ZooKeeperServerMain", arguments[1])).start();
            run("kafka.Kafka", arguments[0]);
        }

        private static void run(String mainClass, String file) {
            try {
                Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object) new String[] {file});
            } catch (ReflectiveOperationException failure) {
                throw new LinkageError(mainClass, failure);
            }
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
