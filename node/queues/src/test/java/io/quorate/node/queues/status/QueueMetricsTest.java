/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.status;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.quorate.internal.v1.QueueReport;
import io.quorate.node.api.QueueSettings;
import io.quorate.node.cluster.queue.QueueDefinition;
import io.quorate.v1.QueueCounts;
import io.quorate.v1.QueuePartitionStatus;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The metrics of a queue")
class QueueMetricsTest {
    private static final QueuePartitionStatus UNKNOWN = QueuePartitionStatus.getDefaultInstance();

    @ParameterizedTest
    @ValueSource(strings = {"oldest_record_seconds", "longest_wait_seconds", "retention_used_ratio"})
    @DisplayName("show a known age beside an unknown one, and never take an unknown one for 0")
    void unknownAge(String metric) {
        assertEquals(List.of(7.0), values(metric, aged(2), UNKNOWN, aged(7)));
        assertEquals(List.of(), values(metric, aged(0), UNKNOWN));
        assertEquals(List.of(0.0), values(metric, aged(0)));
    }

    private static QueuePartitionStatus aged(long seconds) {
        return QueuePartitionStatus.newBuilder()
                .setCounts(
                        QueueCounts.newBuilder().setOldestAgeMs(seconds * 1_000).setLongestWaitMs(seconds * 1_000))
                .setRetentionUsed((float) seconds)
                .build();
    }

    private static List<Double> values(String metric, QueuePartitionStatus... partitions) {
        QueueDefinition queue = new QueueDefinition("mail", 1, 1, QueueSettings.DEFAULT, new TreeMap<>());
        List<QueueReporter.Led> led = Stream.of(partitions)
                .map(at -> new QueueReporter.Led(
                        "mail", QueueReport.newBuilder().setStatus(at).build()))
                .toList();
        return QueueMetrics.of(List.of(queue), led).stream()
                .filter(each -> each.getMetadata().getName().equals("quorate_queue_" + metric))
                .flatMap(each -> ((GaugeSnapshot) each).getDataPoints().stream())
                .filter(point -> "mail".equals(point.getLabels().get("queue")))
                .map(GaugeSnapshot.GaugeDataPointSnapshot::getValue)
                .toList();
    }
}
