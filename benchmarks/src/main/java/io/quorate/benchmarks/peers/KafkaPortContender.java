/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** Quorate's nodes with their Kafka port open, under Kafka's Java client. */
public record KafkaPortContender(QuorateContender nodes, Map<String, String> ofClient) implements Contender {
    @Override
    public List<String> prepare(int node, Path directory) {
        List<String> command = new ArrayList<>(nodes.prepare(node, directory));
        command.add("--set=kafka.listen=" + clientAddress(node));
        return command;
    }

    @Override
    public Client connect(String topic, int partitions) throws ExecutionException, InterruptedException {
        return new KafkaClient(bootstrap(), topic, partitions, Map.of(), ofClient);
    }

    @Override
    public String clientAddress(int node) {
        return "127.0.0.1:" + (basePort() + NODES + node);
    }

    @Override
    public int basePort() {
        return nodes.basePort();
    }
}
