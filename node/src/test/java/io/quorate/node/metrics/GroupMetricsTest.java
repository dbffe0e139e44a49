/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.quorate.node.group.ReplicaObserver.GroupGauge;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The gauges of consumer groups")
class GroupMetricsTest {
    @Test
    @DisplayName("have a limited number of labels, and still add up")
    void boundedLabels() {
        List<GroupGauge> groups = IntStream.range(0, 2_000)
                .mapToObj(i -> new GroupGauge("g" + i, 1, OptionalLong.of(3)))
                .toList();

        GaugeSnapshot lag = (GaugeSnapshot) GroupMetrics.of(groups).get(2);

        assertEquals(GroupMetrics.MAX_GROUPS + 1, lag.getDataPoints().size());
        assertEquals(
                6_000,
                lag.getDataPoints().stream()
                        .mapToDouble(point -> point.getValue())
                        .sum());
    }
}
