/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.sends.Sends;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Watches what the polling thread sends while it has records in hand. It does not wait for each record's output: the
 * {@linkplain Claim#finishedOffset claim} keeps commits behind it. Polling thread only, except {@link #result}.
 */
final class Outputs {
    private final Cursors cursors;
    private final Runnable onFailure;
    private volatile @Nullable Sends ofRecordsInHand;
    /** Set by the thread of a producer's client. The application may still catch that failure. */
    private volatile boolean mayHaveFailed;

    Outputs(Cursors cursors, Inbox inbox) {
        this.cursors = cursors;
        this.onFailure = () -> {
            mayHaveFailed = true;
            inbox.wake();
        };
    }

    void onDelivered() {
        ofRecordsInHand = Sends.watch(onFailure);
    }

    /** Call it before the claim counts the records as processed. */
    void onProcessed(Claim claim) {
        Sends sends = ofRecordsInHand;
        if (sends != null) {
            sends.end();
            claim.addOutput(sends);
            ofRecordsInHand = null;
        }
    }

    /** The records in hand come again, so their output does not matter. */
    void onTakenBack() {
        Sends sends = ofRecordsInHand;
        if (sends != null) {
            sends.end();
            ofRecordsInHand = null;
        }
    }

    /** Completes when all output so far has its result, and fails if some has failed. */
    CompletableFuture<Void> result() {
        List<Sends> all = new ArrayList<>();
        // First, because the polling thread moves these to their claim.
        Optional.ofNullable(ofRecordsInHand).ifPresent(all::add);
        all.addAll(ofProcessedRecords());
        return CompletableFuture.allOf(all.stream().map(Sends::result).toArray(CompletableFuture<?>[]::new));
    }

    private List<Sends> ofProcessedRecords() {
        return cursors.all().values().stream()
                .flatMap(cursor -> cursor.claim().outputs().stream())
                .map(Claim.Output::sends)
                .toList();
    }

    /** Waits until the output of all processed records has its result, or the time is up. */
    void await(long nanos) {
        Futures.await(
                CompletableFuture.allOf(
                        ofProcessedRecords().stream().map(Sends::idle).toArray(CompletableFuture<?>[]::new)),
                nanos);
    }

    /** A failure of the output of processed records that the application has not caught. */
    Optional<QuorateException> failure() {
        if (!mayHaveFailed) {
            return Optional.empty();
        }
        mayHaveFailed = false;
        Optional<QuorateException> failure = ofProcessedRecords().stream()
                .flatMap(sends -> sends.failure().stream())
                .findFirst();
        failure.ifPresent(_ -> mayHaveFailed = true);
        return failure;
    }

    /** Each partition goes back to its first record whose output is not acknowledged. No records may be in hand. */
    void takeBack() {
        for (Cursor cursor : cursors.all().values()) {
            long finished = cursor.claim().finishedOffset();
            if (finished < cursor.claim().processedOffset()) {
                cursor.goBackTo(finished);
            }
            cursor.claim().dropOutputs();
        }
    }
}
