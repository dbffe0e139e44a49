/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.group;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.internal.group.Lease.Moment;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A member's lease")
class LeaseTest {
    private final Lease lease = new Lease();

    private static Moment at(long monotonicMillis, long wallMillis) {
        return new Moment(TimeUnit.MILLISECONDS.toNanos(monotonicMillis), wallMillis);
    }

    @Test
    @DisplayName("begins with the first answer, and ends a little before the session")
    void length() {
        assertFalse(lease.holdsAt(at(0, 0)));

        lease.renew(at(0, 0), 10_000);

        assertTrue(lease.holdsAt(at(9_499, 9_499)));
        assertFalse(lease.holdsAt(at(9_500, 9_500)));
    }

    @Test
    @DisplayName("ends although the machine was suspended, or its clock was set back")
    void clocks() {
        lease.renew(at(0, 0), 10_000);

        assertFalse(lease.holdsAt(at(1, 10_000)));
        assertFalse(lease.holdsAt(at(10_000, 1)));
    }
}
