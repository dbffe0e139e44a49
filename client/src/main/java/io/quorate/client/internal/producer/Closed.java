/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Failure;
import java.util.Map;

/** Makes the exception of a closed producer. Its cause tells consumers and workers that every other record would fail too. */
final class Closed {
    private static final String TEXT = "the producer has been closed";

    private Closed() {}

    static IllegalStateException exception() {
        Map<String, String> metadata = Map.of(Failure.PRODUCER_STOPPED, "true");
        return new IllegalStateException(
                TEXT, new QuorateException("SHUTTING_DOWN", TEXT, false, Outcome.NOT_APPLIED, null, metadata, null));
    }
}
