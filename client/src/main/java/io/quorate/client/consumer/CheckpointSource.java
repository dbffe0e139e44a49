/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import java.util.Optional;

/**
 * Tells a consumer how far the application is, if the application stores that itself.
 *
 * <p>A checkpoint does not say when its records were read. So a consumer that resumes before a removed tombstone of a
 * compacted topic fails with DELETES_MISSED, unless its group's commit is as far, and shows that it has missed none.
 */
@FunctionalInterface
public interface CheckpointSource {
    /** The stored checkpoint of the partition; empty if there is none. Called on the polling thread. */
    Optional<Checkpoint> load(TopicPartition partition);

    /**
     * The same checkpoint with its generation; consumers call this one. Override it if the generation is stored.
     * Otherwise a consumer that starts here cannot be told that the partition's history has changed.
     */
    default Optional<StoredCheckpoint> loadWithGeneration(TopicPartition partition) {
        return load(partition).map(checkpoint -> new StoredCheckpoint(checkpoint, 0));
    }
}
