/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.internal.v1.SurvivorReport;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The reports for a plan")
class ReportsTest {
    private final Reports reports = new Reports(10_000);

    /** About 3,000 bytes. */
    private static SurvivorReport report(int node, String topic) {
        SurvivorReport.Builder report = SurvivorReport.newBuilder();
        report.getNodeBuilder().setNodeId(node);
        for (int group = 1; group <= 200; group++) {
            report.getRegistryBuilder().addPartitionsBuilder().setGroupId(group).setTopic(topic);
        }
        return report.build();
    }

    private void add(int node, String topic) {
        reports.add(Document.REPORT.line(report(node, topic).toByteArray()));
    }

    @Test
    @DisplayName("keep and count an equal registry once")
    void equal() {
        for (int node = 1; node <= 100; node++) {
            add(node, "orders-a");
        }

        assertEquals(report(100, "orders-a"), reports.all().get(99));
        assertSame(reports.all().get(0).getRegistry(), reports.all().get(99).getRegistry());
    }

    @Test
    @DisplayName("are refused when their different registries exceed the limit")
    void different() {
        add(1, "orders-a");
        add(2, "orders-b");
        add(3, "orders-c");

        String message = assertThrows(RecoveryRefusedException.class, () -> add(4, "orders-d"))
                .getMessage();

        assertTrue(message.contains("the first 4 reports have") && message.contains("10000 is the limit"), message);
    }
}
