/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.sends;

import static java.util.Objects.requireNonNull;

import io.quorate.client.AppendResult;
import io.quorate.client.Producer;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.LoopFuture;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The future of a send, or a stage that depends on it. It notes whether the application gets to see a failure. A way that
 * it cannot watch, such as {@code allOf}, only has the failure reported twice.
 */
public final class SendFuture<T> extends LoopFuture<T> {
    private final ClientLoop loop;
    private final Attention attention;

    private SendFuture(ClientLoop loop, Attention attention) {
        super(loop);
        this.loop = loop;
        this.attention = attention;
    }

    /**
     * Makes a send, which belongs to the {@link Sends} of this thread.
     *
     * @param unseen counts its failure until the application sees it
     */
    public static CompletableFuture<AppendResult> of(
            ClientLoop loop, Failures unseen, Consumer<Producer.Callback> send) {
        Attention attention = new Attention();
        SendFuture<AppendResult> future = new SendFuture<>(loop, attention);
        Sends.include(attention, send, (result, error) -> {
            if (error == null) {
                future.complete(requireNonNull(result));
            } else {
                attention.countUntilSeen(unseen, error);
                future.completeExceptionally(error);
            }
        });
        return future;
    }

    /** As {@link #whenComplete}, for the library's own actions. They tell the application nothing. */
    public void observe(BiConsumer<? super T, ? super Throwable> action) {
        super.whenComplete(action);
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new SendFuture<>(loop, attention);
    }

    @Override
    public T join() {
        try {
            return super.join();
        } catch (CompletionException failure) {
            onThrown(failure.getCause());
            throw failure;
        }
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        try {
            return super.get();
        } catch (ExecutionException failure) {
            onThrown(failure.getCause());
            throw failure;
        }
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return super.get(timeout, unit);
        } catch (ExecutionException failure) {
            onThrown(failure.getCause());
            throw failure;
        }
    }

    @Override
    public Throwable exceptionNow() {
        Throwable failure = super.exceptionNow();
        onThrown(failure);
        return failure;
    }

    /** After {@code orTimeout}, the application has the failure of its wait, and the send is still under way. */
    private void onThrown(@Nullable Throwable failure) {
        if (!(failure instanceof TimeoutException)) {
            attention.onCaught();
        }
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        attention.onSeen();
        return super.whenComplete(action);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
        attention.onSeen();
        return super.whenCompleteAsync(action);
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action, Executor executor) {
        attention.onSeen();
        return super.whenCompleteAsync(action, executor);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> action) {
        attention.onCaught();
        return super.handle(action);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> action) {
        attention.onCaught();
        return super.handleAsync(action);
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(
            BiFunction<? super T, Throwable, ? extends U> action, Executor executor) {
        attention.onCaught();
        return super.handleAsync(action, executor);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
        attention.onCaught();
        return super.exceptionally(action);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> action) {
        attention.onCaught();
        return super.exceptionallyAsync(action);
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> action, Executor executor) {
        attention.onCaught();
        return super.exceptionallyAsync(action, executor);
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> action) {
        attention.onCaught();
        return super.exceptionallyCompose(action);
    }
}
