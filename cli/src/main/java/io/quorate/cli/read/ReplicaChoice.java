/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.client.ReadConsistency;
import io.quorate.client.ReaderConfig;
import io.quorate.client.consumer.ConsumerConfig;
import java.time.Duration;
import java.util.OptionalInt;

/** The replica that a read asks, and how fresh its answer must be. */
record ReplicaChoice(ReadConsistency consistency, OptionalInt node, Duration maxStaleness) {
    ReaderConfig applyTo(ReaderConfig config) {
        ReaderConfig chosen = isBounded() ? config.withMaxStaleness(maxStaleness) : config.with(consistency);
        return node.isPresent() ? chosen.preferring(node.getAsInt()) : chosen;
    }

    ConsumerConfig applyTo(ConsumerConfig config) {
        ConsumerConfig chosen =
                isBounded() ? config.withMaxStaleness(maxStaleness) : config.withConsistency(consistency);
        return node.isPresent() ? chosen.withPreferredNode(node.getAsInt()) : chosen;
    }

    private boolean isBounded() {
        return consistency == ReadConsistency.BOUNDED;
    }
}
