/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Decides which partitions a consumer has, and posts that to its {@link Inbox}. Any thread may call. */
public interface Assigner {
    /** Begins to grant claims. The future fails if that is not possible. */
    CompletableFuture<Void> start();

    /** The consumer group that grants the claims. */
    default Optional<String> group() {
        return Optional.empty();
    }

    /** The consumer asks for records, and is done with all earlier ones. Returns whether it may deliver any. */
    default boolean onPoll() {
        return true;
    }

    /** The consumer has chosen a start that a later owner would not find again; see {@link Claim#pinnedOffset}. */
    default void onPinned(Claim claim, long offset) {}

    /** The consumer is done with these revoked claims. */
    default void release(List<Claim> claims) {}

    /** @param idle whether the application surely processes no record any more */
    CompletableFuture<Void> close(boolean idle);
}
