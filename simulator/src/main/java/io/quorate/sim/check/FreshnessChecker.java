/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.time.NodeClock;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Checks that the answers to one session of a partition are as fresh as they were asked, and as they say. It keeps its
 * own account of the session, so it does not rely on tokens.
 */
public final class FreshnessChecker {
    /** A request, with the watermarks that the session knew when it was sent. */
    public record Asked(Freshness freshness, long lowWatermark, long highWatermark) {}

    /** The clocks of nodes count in steps of about a microsecond. */
    private static final long CLOCK_STEP_NANOS = 2_000;

    private final String reader;

    /** By true time: an offset up to which all records had been acknowledged by then. */
    private final NavigableMap<Long, Long> acknowledged = new TreeMap<>();

    private long lowWatermark;
    private long highWatermark;

    public FreshnessChecker(String reader) {
        this.reader = reader;
    }

    public void onAcknowledged(long nowNanos, long upToOffset) {
        if (upToOffset > acknowledgedBy(nowNanos)) {
            acknowledged.put(nowNanos, upToOffset);
        }
    }

    private long acknowledgedBy(long nanos) {
        Map.Entry<Long, Long> last = acknowledged.floorEntry(nanos);
        return last == null ? 0 : last.getValue();
    }

    /** The session has learned these watermarks from an answer, or from the token of a writer. */
    public void onSeen(long low, long high) {
        lowWatermark = Math.max(lowWatermark, low);
        highWatermark = Math.max(highWatermark, high);
    }

    public Asked ask(Freshness freshness) {
        return new Asked(freshness, lowWatermark, highWatermark);
    }

    /**
     * @param sinceNanos the true time from which the staleness counts back: when the request arrived, or when a read
     *     that follows made this response
     * @param clock of the node that has answered
     */
    public void onAnswer(Asked asked, Marks marks, long sinceNanos, NodeClock clock) {
        Freshness freshness = asked.freshness();
        require(
                freshness.consistency() == ReadConsistency.LOCAL
                        || (marks.lowWatermark() >= asked.lowWatermark()
                                && marks.highWatermark() >= asked.highWatermark()),
                Invariant.SESSION_NEVER_GOES_BACK,
                "%s sent %s and was told %s",
                reader,
                asked,
                marks);
        require(
                !freshness.isBounded()
                        || marks.stalenessMillis().orElse(Long.MAX_VALUE) <= freshness.maxStalenessMillis(),
                Invariant.READS_SEE_ACKNOWLEDGED,
                "%s asked for at most %d ms of staleness and was told %s",
                reader,
                freshness.maxStalenessMillis(),
                marks);
        marks.stalenessMillis().ifPresent(millis -> {
            long due = acknowledgedBy(sinceNanos - clock.longestTrueNanos(millis) - CLOCK_STEP_NANOS);
            require(
                    marks.highWatermark() >= due,
                    Invariant.READS_SEE_ACKNOWLEDGED,
                    "%s was told %s, but everything up to offset %d had been acknowledged before that",
                    reader,
                    marks,
                    due);
        });
    }
}
