/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev;

import io.quorate.cli.base.LoopbackPorts;
import io.quorate.cli.local.DevKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The addresses and configuration of the nodes of a dev cluster. All of them listen on the loopback interface only.
 *
 * @param members in the order of their ids
 * @param keys    empty without TLS
 */
record DevPlan(String clusterId, List<Member> members, Map<String, String> settings, Optional<DevKeys> keys) {
    private static final int KAFKA_PORT = 9092;

    record Member(int id, int clientPort, int peerPort, int httpPort, int kafkaPort) {
        String clientAddress() {
            return LoopbackPorts.HOST + ":" + clientPort;
        }

        String httpAddress() {
            return LoopbackPorts.HOST + ":" + httpPort;
        }

        String kafkaAddress() {
            return LoopbackPorts.HOST + ":" + kafkaPort;
        }

        String peerAddress() {
            return LoopbackPorts.HOST + ":" + peerPort;
        }
    }

    /**
     * Assigns ports to the nodes. Node i gets {@code clientPort + i - 1}, {@code peerPort + i - 1} and
     * {@code httpPort + i - 1}. For Kafka's clients it gets {@code 9092 + i - 1}, or a free port if that one is in use.
     *
     * @param clientPort 0: any free ports
     * @throws io.quorate.cli.base.CliException if a port is in use
     */
    static List<Member> members(int nodes, int clientPort, int peerPort, int httpPort) {
        List<Integer> ports = new ArrayList<>();
        List<Integer> kafkaPorts = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            ports.add(clientPort == 0 ? 0 : clientPort + i);
            ports.add(clientPort == 0 ? 0 : peerPort + i);
            ports.add(clientPort == 0 ? 0 : httpPort + i);
            kafkaPorts.add(clientPort == 0 ? 0 : usualKafkaPort(i + 1));
        }
        List<Integer> bound = LoopbackPorts.check(ports, kafkaPorts);
        List<Member> members = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            members.add(new Member(
                    i + 1, bound.get(3 * i), bound.get(3 * i + 1), bound.get(3 * i + 2), bound.get(3 * nodes + i)));
        }
        return members;
    }

    Member member(int id) {
        return members.get(id - 1);
    }

    /** The address of a node's HTTP API and metrics. */
    String httpAddress(int id) {
        return settings.getOrDefault("http.listen", member(id).httpAddress());
    }

    /** The address of a node for Kafka's clients. */
    String kafkaAddress(int id) {
        return settings.getOrDefault("kafka.listen", member(id).kafkaAddress());
    }

    /** Names the usual ports for Kafka's clients that were in use, and those that replace them. Empty if there is none. */
    Optional<String> replacedKafkaPorts() {
        List<String> replaced = members.stream()
                .filter(member ->
                        !settings.containsKey("kafka.listen") && member.kafkaPort() != usualKafkaPort(member.id()))
                .map(member -> usualKafkaPort(member.id()) + " is in use, so node " + member.id() + " takes "
                        + member.kafkaPort())
                .toList();
        return replaced.isEmpty() ? Optional.empty() : Optional.of("Kafka's port " + String.join("; ", replaced));
    }

    private static int usualKafkaPort(int id) {
        return KAFKA_PORT + id - 1;
    }

    /** Writes the node's configuration and returns the file. */
    Path writeConfig(Path home, Member member) {
        Map<String, String> values = new TreeMap<>(settings);
        keys.ifPresent(files -> DevTls.settings(files, member.id()).forEach(values::putIfAbsent));
        values.put("http.listen", httpAddress(member.id()));
        values.put("kafka.listen", kafkaAddress(member.id()));
        values.put("cluster.id", clusterId);
        values.put("node.id", String.valueOf(member.id()));
        values.put("node.join", "false");
        values.put("client.listen", member.clientAddress());
        values.put("data.dir", home.resolve("node-" + member.id()).toString());
        StringBuilder yaml = new StringBuilder("# Written by quorate dev at every start.\n");
        yaml.append("cluster.nodes:\n");
        for (Member each : members) {
            yaml.append("  - ")
                    .append(quote(each.id() + "@" + each.peerAddress()))
                    .append('\n');
        }
        values.forEach((key, value) ->
                yaml.append(key).append(": ").append(quote(value)).append('\n'));
        Path file = home.resolve("node-" + member.id() + ".yaml");
        try {
            Files.writeString(file, yaml);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return file;
    }

    /** A YAML string in double quotes. */
    private static String quote(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
