/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A future that the client's thread completes. That thread cannot wait for it, or for a future that depends on it: it
 * gets an {@link IllegalStateException} instead of freezing. Every future that an application gets is of this class.
 */
public class LoopFuture<T> extends CompletableFuture<T> {
    private final ClientLoop loop;

    public LoopFuture(ClientLoop loop) {
        this.loop = loop;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new LoopFuture<>(loop);
    }

    @Override
    public T join() {
        checkMayWait();
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        checkMayWait();
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        if (timeout > 0) {
            checkMayWait();
        }
        return super.get(timeout, unit);
    }

    private void checkMayWait() {
        if (!isDone()) {
            loop.checkNotCurrent();
        }
    }
}
