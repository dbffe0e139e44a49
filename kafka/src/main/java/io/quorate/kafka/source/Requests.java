/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Runs the requests of one call side by side. */
final class Requests {
    private Requests() {}

    /** Ends when all steps have ended, so that a failed call leaves no request behind. */
    static <T> CompletableFuture<Void> all(Collection<T> inputs, Function<T, CompletableFuture<?>> step) {
        return CompletableFuture.allOf(inputs.stream()
                .map(input -> CompletableFuture.completedFuture(input)
                        .thenCompose(one -> step.apply(one).thenApply(done -> true)))
                .toArray(CompletableFuture<?>[]::new));
    }

    static <T> List<List<T>> split(List<T> all, int size) {
        List<List<T>> parts = new ArrayList<>();
        for (int from = 0; from < all.size(); from += size) {
            parts.add(all.subList(from, Math.min(all.size(), from + size)));
        }
        return parts;
    }
}
