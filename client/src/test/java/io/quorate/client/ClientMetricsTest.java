/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.fake.FakeCluster;
import io.quorate.client.fake.FakeCluster.Step;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("sockets")
@DisplayName("The application's metrics")
class ClientMetricsTest extends ProducerFixture {
    private final class Throwing implements ClientMetrics {
        private void note(String event) {
            cluster.note(event);
            throw new IllegalStateException("the application's own bug, expected in this test");
        }

        @Override
        public void onAppended(
                String topic, int partition, int records, long bytes, long sentBytes, long latencyNanos) {
            note("appended " + records + " to " + topic + "/" + partition + (sentBytes < bytes ? ", compressed" : ""));
        }

        @Override
        public void onAppendFailed(String topic, int records, QuorateException error) {
            note("failed " + records + " " + error.kind());
        }

        @Override
        public void onAppendRetried(String topic, int partition, int records) {
            note("retried " + records);
        }

        @Override
        public void onBufferWait(String topic, long waitedNanos) {
            note("waited");
        }

        @Override
        public void onRequest(String method, String address, String result, long latencyNanos) {
            note(method + " " + result);
        }
    }

    @Test
    @DisplayName("hear of appends, retries, waits, failures and requests, and do no harm when they throw")
    void events() throws Exception {
        cluster = new FakeCluster(1, 1);
        client = QuorateClient.connect(ClientConfig.of(cluster.uri()).withMetrics(new Throwing()));
        PartitionWriter writer = client.writer(
                FakeCluster.TOPIC,
                0,
                ProducerConfig.DEFAULT.withCompression(Compression.LZ4).withMaxBufferedBytes(1));
        cluster.script(new Step.Hold());
        writer.append(records("a".repeat(5_000), "b"));
        cluster.awaitReceived(1);
        Thread second = new Thread(() -> writer.appendAt(0, records("late")));
        second.start();
        while (second.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }

        cluster.node(1).breakSessions(cluster.notLeader(1, 1));
        second.join();
        assertEquals(
                "OFFSET_CONFLICT",
                assertThrows(QuorateException.class, writer::close).reason());
        failure(client.asyncAdmin().createTopic(FakeCluster.TOPIC, 1, 1));

        for (String event : List.of(
                "retried 2",
                "appended 2 to orders/0, compressed",
                "waited",
                "failed 1 OFFSET_CONFLICT",
                "CreateTopic TOPIC_EXISTS")) {
            assertEquals(1, cluster.count(event), event);
        }
        assertTrue(cluster.count("DescribeTopic OK") > 0);
    }
}
