/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.api.ArchiveFault;
import io.quorate.node.api.ArchiveFault.Harm;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.archive.ArchivedReplica.Receipted;
import io.quorate.node.replication.replica.Replica;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Finds a loss that looks like a gap. A new leader cannot tell from its folder whether entries were never archived, or were lost
 * there. The last receipt before the gap tells, because an intact folder leads up to each receipt that is kept.
 *
 * <p>The {@link UnledCheck} reads those objects too, but learns of the gap only from the next receipt. Event loop only.
 */
final class GapCheck {
    private final Archive node;
    private final Leadership leader;
    private final Replica replica;
    private final Errand errand;

    private long gapEndMillis;
    private long slot;
    private boolean isWanted;

    /** The receipt up to which the folder does not lead. */
    private Optional<Receipted> unmet = Optional.empty();

    GapCheck(Archive node, Leadership leader, Replica replica) {
        this.node = node;
        this.leader = leader;
        this.replica = replica;
        this.errand = new Errand(node, leader, replica, node.checks(), this::check);
    }

    Optional<ArchiveTrouble> trouble() {
        return errand.trouble();
    }

    void stop() {
        errand.end();
    }

    /** Checks each new gap, and again in each slot while a time before it is kept. */
    void beginIfDue(long endMillis, long presentSlot) {
        isWanted |= endMillis != gapEndMillis || presentSlot != slot;
        gapEndMillis = endMillis;
        slot = presentSlot;
        if (isWanted && node.archivedUntil() > 0 && gapEndMillis > node.keptFromMillis()) {
            errand.begin();
        }
    }

    private void check() {
        isWanted = false;
        Supplier<Optional<Receipted>> receipt =
                node.receiptBefore(leader.shelf().folder(), replica.name().groupId(), gapEndMillis);
        errand.call(
                () -> receipt.get()
                        .filter(before -> !isInFolder(before.end()))
                        // Later receipts may have let it expire during the list.
                        .flatMap(before -> receipt.get().filter(again -> again.untilMillis() == before.untilMillis())),
                found -> {
                    Runnable finish = () -> {
                        unmet = found;
                        errand.end();
                    };
                    if (found.isEmpty()) {
                        finish.run();
                    } else {
                        leader.confirm(finish, errand::fail);
                    }
                });
    }

    /** Blocks. */
    private boolean isInFolder(ArchivedEnd end) {
        return ArchivedLog.list(leader.shelf()).inHistoryOf(end.getTerm()).leadsUpTo(end.getIndex());
    }

    Optional<ArchiveFault> fault() {
        return unmet.filter(receipt -> receipt.untilMillis() >= node.keptFromMillis(receipt.newestMillis()))
                .map(receipt -> new ArchiveFault(
                        node.archivedUntil() > receipt.untilMillis() ? Harm.HISTORY : Harm.BACKUP,
                        replica.name().label(),
                        ArchiveFault.NO_RECORDS,
                        leader.shelf().keyOf("") + " lacks entries up to "
                                + receipt.end().getIndex(),
                        Math.min(gapEndMillis, replica.context().time().millis())));
    }
}
