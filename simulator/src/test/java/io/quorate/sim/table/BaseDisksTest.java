/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.raft.Prng;
import io.quorate.sim.fault.PlainCluster;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import io.quorate.sim.machine.MachineDisk;
import io.quorate.sim.scenario.SimulationOptions;
import java.util.Set;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The check of a base on a disk")
class BaseDisksTest {
    private static final long GROUP = 4;

    private final MachineDisk disk = new PlainCluster(
                    SimulationOptions.draw(new Prng(1), Set.of()).threeCalmNodes(), 3, new Prng(1))
            .nodes()
            .get(0)
            .disk();

    /** The disk has no base, and its log lacks the first record. */
    private void check() {
        BaseDisks.checkBase(disk, GROUP, 1, 0);
    }

    @Test
    @DisplayName("lets a full disk excuse a missing base only until the replica has got one with room to spare")
    void filledDisk() {
        disk.leaveFree(0);
        disk.onBase(GROUP);
        disk.free();
        disk.onBase(GROUP + 1);
        check();

        disk.onBase(GROUP);
        assertEquals(
                Invariant.KEPT_IS_EVERYWHERE,
                assertThrows(Violation.class, this::check).invariant());

        disk.leaveFree(0);
        check();
    }
}
