/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Verdict;
import io.quorate.sim.machine.SimulatedNode;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks one rate of one user at each node. In no period may the bytes exceed the rate by more than the second that a
 * user may save up, the two seconds of debt that a node allows, and the batches that pass whatever their size.
 */
final class QuotaChecker {
    private static final int SLACK_SECONDS = 3;

    /** A read that its client has given up and the one that follows it may each have paid for a batch. */
    private static final int SLACK_BATCHES = 2;

    /** The most by which the bytes of any period that ends at {@code atNanos} have exceeded the rate. */
    private record Excess(int starts, long atNanos, double bytes) {}

    private final String subject;
    private final long bytesPerSecond;
    private final Verdict verdict;
    private final Map<Integer, Excess> byNode = new TreeMap<>();
    private int largestBatchBytes;

    /** @param subject for example "ada writes" */
    QuotaChecker(String subject, long bytesPerSecond, Verdict verdict) {
        this.subject = subject;
        this.bytesPerSecond = bytesPerSecond;
        this.verdict = verdict;
    }

    void onBatch(SimulatedNode node, int batchBytes) {
        long nowNanos = node.clock().nanoTime();
        Excess before = byNode.get(node.id().value());
        double left = before == null || before.starts() != node.starts()
                ? 0
                : Math.max(0, before.bytes() - (nowNanos - before.atNanos()) / 1e9 * bytesPerSecond);
        double excess = left + batchBytes;
        byNode.put(node.id().value(), new Excess(node.starts(), nowNanos, excess));
        largestBatchBytes = Math.max(largestBatchBytes, batchBytes);
        verdict.require(
                excess <= SLACK_SECONDS * bytesPerSecond + (long) SLACK_BATCHES * largestBatchBytes,
                Invariant.STAYS_WITHIN_ITS_QUOTA,
                () -> subject + " " + (long) excess + " bytes more at " + node.id() + " than " + bytesPerSecond
                        + " a second allow");
    }
}
