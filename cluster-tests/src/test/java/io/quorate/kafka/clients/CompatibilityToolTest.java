/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.testkit.TestCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tool has a fixed limit of ten seconds from its first record to its last, so no other client runs beside it. */
@Tag("kafka-clients")
@DisplayName("A cluster")
class CompatibilityToolTest {
    @AutoClose
    private final TestCluster cluster = TestCluster.start(SlowTicks.THREE_NODES);

    @Test
    @DisplayName("passes Kafka's own ClientCompatibilityTest")
    void compatibility() throws IOException {
        List<String> command =
                new ArrayList<>(Programs.java("kafka-tools", "org.apache.kafka.tools.ClientCompatibilityTest"));
        command.addAll(List.of(
                "--bootstrap-server=" + cluster.kafkaAddress(),
                "--topic=" + NumberedTopic.create(cluster, 1).name,
                "--num-cluster-nodes=3",
                "--cluster-id-supported=true",
                "--create-topics-supported=true",
                "--describe-acls-supported=true",
                "--describe-configs-supported=true",
                "--idempotent-producer-supported=true",
                "--offsets-for-times-supported=true",
                "--expect-record-too-large-exception=false"));
        try (Driver test = Driver.inProcess(command)) {
            test.finish();

            assertEquals(
                    List.of("SUCCESS."),
                    test.output().stream().map(Driver.Line::text).toList());
        }
    }
}
