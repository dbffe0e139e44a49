/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.base.Verb;
import io.quorate.cli.output.Terminal;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.node.config.NodeConfig;
import io.quorate.node.config.NodeConfigLoader;
import io.quorate.node.server.QuorateServer;
import io.quorate.node.server.ServerOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs three nodes, the common verbs and a failover in this process. The JVM then archives the classes that were loaded,
 * and servers and client verbs start in about half the time. The build runs this verb. The launcher adds {@code --load} for
 * Java's cache of profiles, which needs the code to run hot.
 */
@Command(name = "training", hidden = true, header = "Exercise everything once, for the class-data archive.")
final class TrainingVerb extends Verb {
    static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final int NODES = 3;

    @Option(names = "--load", description = "Also put the nodes under load, with TLS and Kafka's protocol too.")
    private boolean load;

    @Option(names = "--brief", description = "As --load, but with few records and partitions.")
    private boolean brief;

    TrainingVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        List<QuorateServer> servers = new ArrayList<>();
        Path directory = temporaryDirectory();
        try {
            List<Integer> ports = LoopbackPorts.check(Collections.nCopies(4 * NODES, 0));
            Optional<TrainingLoad> heavy =
                    load || brief ? Optional.of(new TrainingLoad(directory, brief)) : Optional.empty();
            for (int node = 1; node <= NODES; node++) {
                List<String> more =
                        heavy.isPresent() ? heavy.get().settings(node) : List.of("log.zero_ahead_bytes=64KiB");
                servers.add(QuorateServer.start(ServerOptions.of(config(node, ports, directory, more), failure -> {})));
            }
            for (QuorateServer server : servers) {
                if (!server.awaitReady(PATIENCE)) {
                    throw CliException.failed("NOT_READY", "the nodes are not ready after " + PATIENCE, "");
                }
            }
            // A connection makes the node load Kafka's messages.
            LoopbackPorts.isListening(servers.get(0).kafkaPort().orElseThrow());
            String bootstrap =
                    servers.stream().map(QuorateServer::clientAddress).collect(Collectors.joining(","));
            exerciseVerbs(bootstrap, directory);
            heavy.ifPresent(work -> work.run(bootstrap, servers));
            exerciseFailover(bootstrap, servers);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            servers.forEach(QuorateServer::close);
            delete(directory);
        }
        return ExitCode.OK;
    }

    private static NodeConfig config(int node, List<Integer> ports, Path directory, List<String> more) {
        List<String> peers = new ArrayList<>();
        for (int peer = 1; peer <= NODES; peer++) {
            peers.add(peer + "@" + LoopbackPorts.HOST + ":" + ports.get(NODES + peer - 1));
        }
        // Read from a file, as in normal use, so that the archive contains the parser too.
        Path file = directory.resolve("node-" + node + ".yaml");
        try {
            Files.write(
                    file,
                    List.of(
                            "cluster.id: training",
                            "cluster.nodes:\n  - " + String.join("\n  - ", peers),
                            "node.id: " + node,
                            "node.join: false",
                            "client.listen: " + LoopbackPorts.HOST + ":" + ports.get(node - 1),
                            "http.listen: " + LoopbackPorts.HOST + ":" + ports.get(2 * NODES + node - 1),
                            "kafka.listen: " + LoopbackPorts.HOST + ":" + ports.get(3 * NODES + node - 1)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return NodeConfigLoader.load(
                Optional.of(file),
                Map.of(),
                Stream.concat(Stream.of("data.dir=" + directory.resolve("node-" + node)), more.stream())
                        .toList());
    }

    private static void exerciseVerbs(String bootstrap, Path directory) {
        run(
                Map.of(Bootstrap.ENVIRONMENT_KEY, bootstrap),
                directory,
                "--help",
                "version",
                "topic create training --partitions 3",
                "append training",
                "read training",
                "read training -o json",
                "topic list",
                "topic describe training",
                "cluster status",
                "bench training --records 100 --warmup 0s --verify",
                "topic describe refused",
                "dev status",
                "topic delete training");
    }

    static void run(Map<String, String> environment, Path directory, String... commands) {
        byte[] input = "one\ntwo\n".getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        Terminal silent = new Terminal(
                new ByteArrayInputStream(input),
                OutputStream.nullOutputStream(),
                new PrintStream(errors, true, StandardCharsets.UTF_8),
                true,
                false,
                false);
        CliContext context = new CliContext(silent, environment, directory);
        for (String command : commands) {
            errors.reset();
            int exitCode = Main.run(context, command.split(" ", -1));
            // On a busy machine, the status may find an election or a slow node.
            boolean isStatus = exitCode == ExitCode.UNHEALTHY && command.equals("cluster status");
            if (exitCode != ExitCode.OK && exitCode != ExitCode.NOT_FOUND && !isStatus) {
                throw CliException.failed(
                        "TRAINING",
                        "quorate " + command + " ended with " + exitCode + ": "
                                + errors.toString(StandardCharsets.UTF_8).strip(),
                        "");
            }
        }
    }

    /** Writers wait during a failover, and a class from the archive loads much faster than one from a jar. */
    private static void exerciseFailover(String bootstrap, List<QuorateServer> servers) {
        LogRecord record = LogRecord.of(new byte[] {1});
        try (QuorateClient client = QuorateClient.connect(bootstrap)) {
            client.admin().createTopic("failover", 1, NODES);
            try (Producer producer = client.producer("failover", ProducerConfig.DEFAULT)) {
                producer.send(record).join();
                int leader = client.admin()
                        .describeTopic("failover")
                        .partitions()
                        .get(0)
                        .leaderId();
                // The node that was asked may not know the leader yet. Any node will do then.
                servers.get(Math.max(0, leader - 1)).stop(Duration.ZERO);
                producer.send(record).join();
            }
        }
    }

    private static Path temporaryDirectory() {
        try {
            return Files.createTempDirectory("quorate-training-");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            List<Path> deepestFirst = files.sorted(Comparator.reverseOrder()).toList();
            for (Path file : deepestFirst) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
