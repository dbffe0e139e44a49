/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.util.Optional;

/** Tells a consumer how far the application is, if the application stores that itself. */
@FunctionalInterface
public interface CheckpointSource {
    /** The stored checkpoint of the partition; empty if there is none. Called on the polling thread. */
    Optional<Checkpoint> load(TopicPartition partition);
}
