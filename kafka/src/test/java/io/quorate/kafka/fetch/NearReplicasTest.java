/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A client with a replica in its zone")
class NearReplicasTest {
    private static final OptionalInt REDIRECTED = OptionalInt.of(2);
    private static final OptionalInt SERVED = OptionalInt.empty();
    private static final long MINUTE = TimeUnit.MINUTES.toNanos(1);

    private final NearReplicas near = new NearReplicas();

    private OptionalInt fetch(long groupId, long offset, long nanos) {
        return near.choose(groupId, List.of(2), offset, nanos);
    }

    @Test
    @DisplayName("is redirected again if it has got further there")
    void progress() {
        assertEquals(REDIRECTED, fetch(1, 0, 0));
        assertEquals(REDIRECTED, fetch(1, 7, 1));
    }

    @Test
    @DisplayName("stays with the leader for a while if it comes back at the same offset, however late")
    void comesBack() {
        assertEquals(REDIRECTED, fetch(1, 0, 0));

        assertEquals(SERVED, fetch(1, 0, 20 * MINUTE));
        assertEquals(SERVED, fetch(1, 7, 20 * MINUTE + NearReplicas.STAY_NANOS - 1));
        assertEquals(REDIRECTED, fetch(1, 9, 20 * MINUTE + NearReplicas.STAY_NANOS));
    }

    @Test
    @DisplayName("gets further partitions from the leader while its connection remembers too many")
    void bounded() {
        for (int groupId = 1; groupId <= NearReplicas.MAX_REMEMBERED; groupId++) {
            assertEquals(REDIRECTED, fetch(groupId, 0, 0));
        }

        assertEquals(SERVED, fetch(5_000, 0, MINUTE));
        assertEquals(REDIRECTED, fetch(5_000, 0, 11 * MINUTE));
    }
}
