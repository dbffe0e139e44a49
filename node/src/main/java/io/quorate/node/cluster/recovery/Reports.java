/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.SurveyedRegistry;
import io.quorate.internal.v1.SurvivorReport;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the survivors' reports for a plan. Each report lists all partitions of the registry, and most of these lists
 * are equal. They are kept once, so that the reports of a hundred nodes fit.
 */
public final class Reports {
    private final long maxBytes;
    private final List<SurvivorReport> reports = new ArrayList<>();
    private final List<SurveyedRegistry> registries = new ArrayList<>();
    private long bytes;

    public Reports() {
        this(Document.MAX_BYTES);
    }

    Reports(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * @param text has the lines of one or more survivors
     * @throws RecoveryRefusedException if it has none, or the reports are too large
     */
    public Reports add(String text) {
        for (SurvivorReport report : Document.REPORT.allIn(text, SurvivorReport::parseFrom)) {
            bytes += report.getSerializedSize();
            reports.add(
                    report.hasRegistry()
                            ? report.toBuilder()
                                    .setRegistry(shared(report.getRegistry()))
                                    .build()
                            : report);
            if (bytes > maxBytes) {
                throw new RecoveryRefusedException(
                        "the first " + reports.size() + " reports have " + bytes + " bytes, and " + maxBytes
                                + " is the limit",
                        "give the report of each survivor once");
            }
        }
        return this;
    }

    private SurveyedRegistry shared(SurveyedRegistry registry) {
        int known = registries.indexOf(registry);
        if (known < 0) {
            registries.add(registry);
            return registry;
        }
        bytes -= registry.getSerializedSize();
        return registries.get(known);
    }

    List<SurvivorReport> all() {
        return List.copyOf(reports);
    }
}
