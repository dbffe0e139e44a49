/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Failure;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Stops a producer {@linkplain ProducerConfig#withStopAtFailure at its first failure}, if it is to. Thread-safe. */
final class FirstFailure {
    private final boolean stops;
    private volatile @Nullable QuorateException ofNewRecords;
    private volatile @Nullable QuorateException ofUnsentRecords;

    FirstFailure(ProducerConfig config) {
        this.stops = config.stopAtFailure();
    }

    /** The producer has refused a record itself. All records that it holds are earlier ones, and go on. */
    void onRefused(QuorateException cause) {
        if (stops && ofNewRecords == null) {
            ofNewRecords = behind(cause);
        }
    }

    /** A batch has failed. The records that the producer holds may be later ones. Loop only. */
    void onFailed(QuorateException cause) {
        // A conflict is the answer that a conditional append asks for.
        if (stops && ofUnsentRecords == null && cause.kind() != Kind.OFFSET_CONFLICT) {
            ofUnsentRecords = behind(cause);
            ofNewRecords = ofUnsentRecords;
        }
    }

    /** Throws a new exception each time, because callers add others to it. */
    void throwIfStopped() {
        QuorateException stop = ofNewRecords;
        if (stop != null && stop.getCause() instanceof QuorateException cause) {
            throw behind(cause);
        }
    }

    private static QuorateException behind(QuorateException cause) {
        Map<String, String> metadata = new HashMap<>(cause.metadata());
        metadata.put(Failure.PRODUCER_STOPPED, "true");
        return new QuorateException(
                cause.reason(),
                "not sent, because the producer has stopped at a failure: " + cause.getMessage()
                        + ". Open a new producer, or use ProducerConfig.withStopAtFailure(false) if the log may lack records",
                false,
                Outcome.NOT_APPLIED,
                cause,
                metadata,
                null);
    }

    /** The error for a new record; null while the producer takes records. */
    @Nullable
    QuorateException ofNewRecords() {
        return ofNewRecords;
    }

    /** The error for records that no node has got; null while the producer sends them. */
    @Nullable
    QuorateException ofUnsentRecords() {
        return ofUnsentRecords;
    }
}
