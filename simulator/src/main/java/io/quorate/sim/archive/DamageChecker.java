/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.sim.invariant.Invariant;
import io.quorate.v1.ArchiveDamage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Checks that the status names only real damage in the bucket, and stops naming it after its mending. */
final class DamageChecker {
    private final RotEffects rot;
    private final long noticedWithinMillis;

    /** By cause: since when the status has named a fault that is mended, although the nodes could know that. */
    private Map<String, Long> outdatedSince = Map.of();

    DamageChecker(RotEffects rot, long noticedWithinMillis) {
        this.rot = rot;
        this.noticedWithinMillis = noticedWithinMillis;
    }

    /**
     * @param areClocksRight if not, the nodes disagree about the times that have expired, and about when a check is due
     * @param isCalm if not, nothing bounds the time until a leader can list its folder again and reach a majority
     */
    void check(List<ArchiveDamage> named, boolean areClocksRight, boolean isCalm, long nowMillis) {
        Map<String, Long> outdated = new TreeMap<>();
        for (ArchiveDamage fault : named) {
            FaultMessage cause = new FaultMessage(fault.getCause());
            if ((fault.getBeforeMs() > 0 && !areClocksRight) || rot.explains(cause)) {
                continue;
            }
            require(
                    rot.onceExplained(cause),
                    Invariant.DAMAGE_IN_BUCKET_IS_NAMED,
                    "no rot explains that the status names %s",
                    fault);
            if (isCalm && areClocksRight) {
                long since = outdatedSince.getOrDefault(fault.getCause(), nowMillis);
                outdated.put(fault.getCause(), since);
                require(
                        nowMillis - since <= noticedWithinMillis,
                        Invariant.DAMAGE_IN_BUCKET_IS_NAMED,
                        "long after its mending, the status names %s",
                        fault);
            }
        }
        outdatedSince = outdated;
    }
}
