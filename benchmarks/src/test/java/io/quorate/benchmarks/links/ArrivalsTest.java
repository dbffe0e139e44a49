/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.links;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The check of a copy")
class ArrivalsTest {
    @Test
    @DisplayName("counts a repeated record, and does not take it for a missing one")
    void repeatedAndMissing() {
        Arrivals arrivals = new Arrivals();

        assertTrue(arrivals.add(2));
        assertTrue(arrivals.add(0));
        assertFalse(arrivals.add(2));

        assertEquals(1, arrivals.repeated());
        assertFalse(arrivals.hasAllBelow(3));
        assertTrue(arrivals.add(1));
        assertTrue(arrivals.hasAllBelow(3));
    }
}
