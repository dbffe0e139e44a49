/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.time.NodeClock;
import io.quorate.sim.time.TraceHash;
import io.quorate.sim.time.VirtualTime;
import io.quorate.wire.session.SessionToken;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

@DisplayName("The checker of freshness")
class FreshnessCheckerTest {
    private static final long MILLI = 1_000_000;
    private static final Freshness LOCAL = Freshness.of(ReadConsistency.LOCAL);
    private static final Freshness SESSION = Freshness.session(SessionToken.EMPTY);

    private final FreshnessChecker checker = new FreshnessChecker("a reader");
    private final NodeClock clock = new NodeClock(new VirtualTime(new TraceHash()), 0, 0, 1_000);

    @BeforeEach
    void history() {
        checker.onSeen(2, 5);
        checker.onAcknowledged(800 * MILLI, 10);
    }

    /** An answer to a request that arrives 200 ms after offset 10 was acknowledged. */
    private Executable answer(Freshness asked, long low, long high, long stalenessMillis) {
        Marks marks = new Marks(low, high, 1, 1).withStaleness(OptionalLong.of(stalenessMillis));
        return () -> checker.onAnswer(checker.ask(asked), marks, 1_000 * MILLI, clock);
    }

    private static void assertBreaks(Invariant invariant, Executable answer) {
        assertEquals(invariant, assertThrows(Violation.class, answer).invariant());
    }

    @Test
    @DisplayName("lets a local answer go back, but no watermark of a session")
    void session() {
        assertDoesNotThrow(answer(LOCAL, 0, 4, 300));
        assertDoesNotThrow(answer(SESSION, 2, 5, 300));
        assertBreaks(Invariant.SESSION_NEVER_GOES_BACK, answer(SESSION, 2, 4, 300));
        assertBreaks(Invariant.SESSION_NEVER_GOES_BACK, answer(SESSION, 1, 5, 300));
    }

    @Test
    @DisplayName("finds an answer that is older than its bound, or than it says")
    void staleness() {
        assertDoesNotThrow(answer(Freshness.bounded(SessionToken.EMPTY, 300), 2, 9, 300));
        assertBreaks(Invariant.READS_SEE_ACKNOWLEDGED, answer(Freshness.bounded(SessionToken.EMPTY, 299), 2, 10, 300));
        assertBreaks(Invariant.READS_SEE_ACKNOWLEDGED, answer(LOCAL, 2, 9, 199));
    }
}
