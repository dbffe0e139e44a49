/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.sends;

import io.quorate.client.Producer;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sends that one thread makes while it handles some records, through any producer. Those records are finished only
 * when these sends are acknowledged, or when the application has caught their failures. Thread-safe.
 */
public final class Sends {
    /** A list, because one thread may poll several consumers. A send then belongs to the last poll of each. */
    private static final ThreadLocal<List<Sends>> OF_THREAD = ThreadLocal.withInitial(List::of);

    private final Runnable onFailure;
    private final Failures uncaught = new Failures();
    private volatile boolean ended;

    private int underWay;
    /** Completed when no send is under way; null while nobody waits for that. */
    private @Nullable CompletableFuture<Void> idle;

    private Sends(Runnable onFailure) {
        this.onFailure = onFailure;
    }

    /** As {@link #watch(Runnable)}, for a caller that waits for the {@link #result}. */
    public static Sends watch() {
        return watch(() -> {});
    }

    /**
     * Collects the sends of this thread until {@link #end}.
     *
     * @param onFailure called on the thread of the producer's client
     */
    public static Sends watch(Runnable onFailure) {
        Sends sends = new Sends(onFailure);
        List<Sends> others = ofThread();
        OF_THREAD.set(
                others.isEmpty()
                        ? List.of(sends)
                        : Stream.concat(others.stream(), Stream.of(sends)).toList());
        return sends;
    }

    private static List<Sends> ofThread() {
        List<Sends> all = OF_THREAD.get();
        if (all.size() == 1 && all.getFirst().ended) {
            all = List.of();
            OF_THREAD.set(all);
        } else if (all.size() > 1) {
            all = all.stream().filter(sends -> !sends.ended).toList();
            OF_THREAD.set(all);
        }
        return all;
    }

    /**
     * Makes a send with a callback. A callback sees a failure, but does not catch it. A send that throws has an uncaught failure
     * too: its exception may end in a catch block around a whole poll loop, which only logs it.
     */
    public static void include(Consumer<Producer.Callback> send, Producer.Callback callback) {
        include(null, send, callback);
    }

    static void include(@Nullable Attention attention, Consumer<Producer.Callback> send, Producer.Callback callback) {
        List<Sends> watching = ofThread();
        if (watching.isEmpty()) {
            send.accept(callback);
            return;
        }
        watching.forEach(Sends::onSent);
        // A send can both throw and call back, if the client closes at that moment.
        AtomicBoolean counted = new AtomicBoolean();
        try {
            send.accept((result, error) -> {
                if (!counted.getAndSet(true)) {
                    watching.forEach(sends -> sends.onResult(attention, error));
                }
                callback.onCompletion(result, error);
            });
        } catch (RuntimeException | Error thrown) {
            if (!counted.getAndSet(true)) {
                QuorateException failure = asFailure(thrown);
                watching.forEach(sends -> sends.onResult(null, failure));
            }
            throw thrown;
        }
    }

    private static QuorateException asFailure(Throwable thrown) {
        return switch (thrown) {
            case QuorateException refusal -> refusal;
            case IllegalArgumentException _, NullPointerException _ ->
                new QuorateException("INVALID_ARGUMENT", thrown.toString(), false, Outcome.NOT_APPLIED, thrown);
            // The producer or its client is closed.
            case IllegalStateException _ ->
                new QuorateException("SHUTTING_DOWN", thrown.getMessage(), false, Outcome.UNKNOWN, thrown);
            default -> new QuorateException("INTERNAL", thrown.toString(), false, Outcome.UNKNOWN, thrown);
        };
    }

    private synchronized void onSent() {
        underWay++;
    }

    private void onResult(@Nullable Attention attention, @Nullable QuorateException error) {
        if (error != null) {
            if (attention == null) {
                uncaught.add(error);
            } else {
                attention.countUntilCaught(uncaught, error);
            }
            onFailure.run();
        }
        CompletableFuture<Void> reached = null;
        synchronized (this) {
            underWay--;
            if (underWay == 0) {
                reached = idle;
                idle = null;
            }
        }
        if (reached != null) {
            reached.complete(null);
        }
    }

    /** Later sends of the thread are not part of these. Any thread. */
    public void end() {
        ended = true;
    }

    /** Whether all sends so far are acknowledged, or their failures caught. */
    public synchronized boolean haveSucceeded() {
        return underWay == 0 && uncaught.isEmpty();
    }

    /** The failures so far that the application has not caught. */
    public Optional<QuorateException> failure() {
        return uncaught.summary("of the records' handler");
    }

    /** Completes when no send is under way, whatever their results. */
    public synchronized CompletableFuture<Void> idle() {
        if (underWay == 0) {
            return CompletableFuture.completedFuture(null);
        }
        if (idle == null) {
            idle = new CompletableFuture<>();
        }
        return idle;
    }

    /** As {@link #idle}, but fails with the {@link #failure}. */
    public CompletableFuture<Void> result() {
        return idle().thenRun(() -> failure().ifPresent(failure -> {
            throw failure;
        }));
    }
}
