/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisplayName("The worker in Python")
@WithQuorate
@DisabledOnOs(OS.WINDOWS)
@Timeout(120)
@Tag("languages")
class PythonWorkerTest {
    /** All records have one key, so each line proves that the records before it are finished. */
    @Test
    @DisplayName("rejects, renews the lock of a long job, accepts, releases, and ends at SIGTERM")
    void works(TestCluster cluster) throws Exception {
        Language.PYTHON.prepare();
        cluster.createTopic("naps", 1);
        cluster.client()
                .queues()
                .create(
                        "sleepers",
                        List.of("naps"),
                        Map.of(
                                "share.record.lock.duration.ms",
                                "5000",
                                "queue.backoff.ms",
                                "50",
                                "queue.order",
                                "key"));
        try (Producer producer = cluster.client().producer("naps", ProducerConfig.DEFAULT)) {
            // Python cannot sleep for as long as the last one says.
            for (String seconds : List.of("never", "6", "9".repeat(30))) {
                producer.send(LogRecord.of(new byte[1], seconds.getBytes(UTF_8)));
            }
        }

        try (Program worker = Language.PYTHON.start("worker", cluster.nodes(), "sleepers")) {
            assertEquals(
                    List.of("naps/0@1, delivery 1", "naps/0@2, delivery 1", "naps/0@2, delivery 2"),
                    worker.nextLines(3));
            worker.signal("TERM");
            worker.succeed();
            assertFalse(worker.errors().contains("may run again"), worker.errors());
        }
    }
}
