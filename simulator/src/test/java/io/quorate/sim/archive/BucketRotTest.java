/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.v1.ArchiveDamage;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The check of the damage that a status names")
class BucketRotTest {

    private static void check(String cause, long beforeMillis, boolean areClocksRight) {
        ArchiveDamage fault = ArchiveDamage.newBuilder()
                .setCause(cause)
                .setBeforeMs(beforeMillis)
                .build();
        BucketRot.checkCauses(List.of(fault), Set.of("0a/4/1.pack"), areClocksRight);
    }

    @ParameterizedTest(name = "{0}, before {1}, right clocks {2}")
    @CsvSource({"0a/4/1.pack is missing, 0, true", "0a/4/ lacks entries, 0, true", "0a/5/1.pack is missing, 7, false"})
    @DisplayName("takes a fault of a group whose objects have rotted, and one of earlier times if a clock is wrong:")
    void excused(String cause, long beforeMillis, boolean areClocksRight) {
        check(cause, beforeMillis, areClocksRight);
    }

    @ParameterizedTest(name = "{0}, before {1}, right clocks {2}")
    @CsvSource({"0a/41/1.pack is missing, 0, false", "0a/5/1.pack is missing, 7, true", "its receipts are gone, 0, true"
    })
    @DisplayName("finds a false alarm about intact objects, although those of another group have rotted:")
    void falseAlarm(String cause, long beforeMillis, boolean areClocksRight) {
        Violation found = assertThrows(Violation.class, () -> check(cause, beforeMillis, areClocksRight));

        assertEquals(Invariant.DAMAGE_IN_BUCKET_IS_NAMED, found.invariant());
    }
}
