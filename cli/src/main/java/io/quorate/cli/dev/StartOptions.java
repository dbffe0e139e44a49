/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.CliException;
import io.quorate.cli.local.DevState;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The options of {@code dev start}. */
final class StartOptions {
    static final int MAX_NODES = 9;
    private static final int PEER_PORT_DISTANCE = 100;
    private static final int HTTP_PORT_DISTANCE = 200;
    private static final int CONSOLE_PORT_DISTANCE = 300;
    private static final int MAX_PORT = 65_535;

    @Option(
            names = {"-n", "--nodes"},
            paramLabel = "N",
            defaultValue = "3",
            description = "1 to 9. Default: ${DEFAULT-VALUE}.")
    int nodes;

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = {"-d", "--dir"},
            paramLabel = "DIR",
            defaultValue = "./" + DevState.DEFAULT_DIRECTORY,
            description = "Directory for data, logs and the list of processes. Default: ${DEFAULT-VALUE}.")
    Path directory;

    @Option(names = "--ephemeral", description = "Begin empty, and delete all data when it stops.")
    boolean ephemeral;

    @Option(names = "--no-archive", description = "Keep no archive. Otherwise a restore can go back a day.")
    boolean noArchive;

    @Option(
            names = "--tls",
            description =
                    "Require TLS and a login, with a private authority and the user admin. The data keeps this setting.")
    boolean tls;

    @Option(
            names = {"-p", "--port"},
            paramLabel = "PORT",
            defaultValue = "7400",
            description = "Client port of node 1; the other nodes follow. Ports for peers are 100 higher, for HTTP 200."
                    + " The console gets the port 300 higher and Kafka's clients 9092 and up, or free ports if those are in use."
                    + " 0: any free ports. Default: ${DEFAULT-VALUE}.")
    int port;

    @Option(
            names = {"-t", "--topic"},
            paramLabel = "NAME[:PARTITIONS]",
            description = "Create this topic if it is missing. Repeatable. Default: demo:3.")
    List<String> topics = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // picocli sets the default
    @Option(
            names = "--heap",
            paramLabel = "SIZE",
            defaultValue = "256m",
            description = "Heap of each node. Default: ${DEFAULT-VALUE}.")
    String heap;

    @Option(
            names = {"-s", "--set"},
            paramLabel = "KEY=VALUE",
            description = "A configuration key for all nodes. Repeatable.")
    Map<String, String> settings = new LinkedHashMap<>();

    @Option(names = "--jvm", paramLabel = "OPTION", description = "An option for the JVM of each node. Repeatable.")
    List<String> jvmOptions = new ArrayList<>();

    record TopicPlan(String name, int partitions) {}

    void check() {
        if (nodes < 1 || nodes > MAX_NODES) {
            throw CliException.usage("--nodes " + nodes + " is not 1 to " + MAX_NODES, "3 survive the loss of any one");
        }
        if (port < 0 || port + nodes - 1 + HTTP_PORT_DISTANCE > MAX_PORT) {
            throw CliException.usage("--port " + port + " leaves no room for " + nodes + " nodes", "for example 7400");
        }
        topicPlans();
    }

    int httpPort() {
        return port + HTTP_PORT_DISTANCE;
    }

    /** 0: any free port. */
    int consolePort() {
        return port == 0 || port + CONSOLE_PORT_DISTANCE > MAX_PORT ? 0 : port + CONSOLE_PORT_DISTANCE;
    }

    int peerPort() {
        return port + PEER_PORT_DISTANCE;
    }

    List<TopicPlan> topicPlans() {
        List<TopicPlan> plans = new ArrayList<>();
        for (String topic : topics.isEmpty() ? List.of("demo") : topics) {
            int colon = topic.indexOf(':');
            if (colon < 0) {
                plans.add(new TopicPlan(topic, 3));
                continue;
            }
            try {
                plans.add(new TopicPlan(topic.substring(0, colon), Integer.parseInt(topic.substring(colon + 1))));
            } catch (NumberFormatException e) {
                throw CliException.usage("--topic " + topic + " is not NAME:PARTITIONS", "for example orders:6");
            }
        }
        return plans;
    }
}
