/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.replication.archive.Archive;
import io.quorate.node.replication.archive.ObjectReading;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.BucketShelf;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Reads each receipt once in each pass of the checks, and deletes the damaged ones. The next receipt covers the time of a
 * missing one, except across a break or a gap; see {@link UnledGroups}. Event loop only.
 */
final class ReceiptCheck {
    private final Archive node;
    private final NodeContext context;
    private final ArchiveSetup.Checks settings;

    private long doneSlot;
    private boolean isBusy;

    ReceiptCheck(Archive node, NodeContext context) {
        this.node = node;
        this.context = context;
        this.settings = node.setup().checks();
        this.doneSlot = slot() - 1;
    }

    private long slot() {
        return context.time().millis() / settings.slotMillis();
    }

    /** @param knownNumber that of the receipt which the registry names, and which must stay */
    void runIfDue(BucketShelf shelf, long knownNumber) {
        long slot = slot();
        long done = doneSlot;
        if (isBusy || slot == done || settings.bytesPerSecond() == 0) {
            return;
        }
        isBusy = true;
        Predicate<Receipt> isDue =
                receipt -> receipt.number() < knownNumber && ArchiveSetup.Checks.isDue(receipt.random(), done, slot);
        context.registryLoop()
                .offload(
                        node.setup().uploads(),
                        () -> Archive.contained(shelf, () -> deleteDamaged(shelf, isDue)),
                        pauseMillis -> {
                            doneSlot = slot;
                            context.registryLoop()
                                    .schedule(TimeUnit.MILLISECONDS.toNanos(pauseMillis), () -> isBusy = false);
                        },
                        fault -> {
                            isBusy = false;
                            node.note("receipts", fault, Optional.empty());
                        });
    }

    /** Returns the pause in milliseconds that keeps the reads within their rate. Blocks. */
    private long deleteDamaged(BucketShelf shelf, Predicate<Receipt> isDue) {
        List<Receipt> due = Receipt.list(shelf, 0).stream().filter(isDue).toList();
        // One may expire meanwhile, and a second deletion does no harm.
        shelf.delete(due.stream()
                .filter(receipt ->
                        ObjectReading.unlessLost(() -> receipt.get(shelf)).isEmpty())
                .map(Receipt::name)
                .toList());
        return 1_000L * due.size() * ObjectReading.LEAST_BYTES / settings.bytesPerSecond();
    }
}
