/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/** Quorate's nodes with their Kafka port open, under Kafka's Java client. */
record KafkaPortContender(QuorateContender nodes, Map<String, String> ofClient) implements Contender {
    @Override
    public List<String> prepare(int node, Path directory) {
        List<String> command = new ArrayList<>(nodes.prepare(node, directory));
        command.add("--set=kafka.listen=" + kafkaAddress(node));
        return command;
    }

    @Override
    public Client connect(String topic, int partitions) throws ExecutionException, InterruptedException {
        List<String> bootstrap =
                IntStream.rangeClosed(1, NODES).mapToObj(this::kafkaAddress).toList();
        return new KafkaClient(bootstrap, topic, partitions, Map.of(), ofClient);
    }

    private String kafkaAddress(int node) {
        return "127.0.0.1:" + (basePort() + NODES + node);
    }

    @Override
    public int basePort() {
        return nodes.basePort();
    }
}
