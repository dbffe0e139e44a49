/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Failure;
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
        if (stops && ofUnsentRecords == null) {
            ofUnsentRecords = behind(cause);
            ofNewRecords = ofUnsentRecords;
        }
    }

    private static QuorateException behind(QuorateException cause) {
        return new QuorateException(
                cause.reason(),
                "not sent, because the producer has stopped at a failure: " + cause.getMessage(),
                false,
                Outcome.NOT_APPLIED,
                cause,
                Map.of(Failure.PRODUCER_STOPPED, "true"),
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
