/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.seam;

import io.quorate.logstore.StorageException;
import io.quorate.raft.InvariantViolation;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * An event loop that halts at the first bug in any task, so that the node never continues from an unknown state. A part
 * of the node that can fail alone, such as a replica, gets its own view from {@link #ofPart}.
 *
 * <p>Any thread may call {@link #execute}, {@link #offload} and {@link #fail}. Call all other methods on the loop.
 */
public final class GuardedLoop implements EventLoop {
    private final EventLoop loop;
    private final Consumer<Throwable> onFatal;
    /** The loop of the whole node if this is the view of a part; otherwise this loop. */
    private final GuardedLoop whole;

    private boolean halted;

    /** @param onFatal called at most once, on the loop, with the failure that halted it */
    public GuardedLoop(EventLoop loop, Consumer<Throwable> onFatal) {
        this(loop, onFatal, Optional.empty());
    }

    private GuardedLoop(EventLoop loop, Consumer<Throwable> onFatal, Optional<GuardedLoop> whole) {
        this.loop = loop;
        this.onFatal = onFatal;
        this.whole = whole.orElse(this);
    }

    /**
     * Returns a view of this loop in which a bug ends only one part of the node. The part's tasks keep running after a
     * bug, so that they can release shared resources. The part itself must remember that it has failed. An error of the
     * JVM, such as running out of memory, still halts the node.
     *
     * @param onBug called on the loop each time that a task of the part throws
     */
    public GuardedLoop ofPart(Consumer<Throwable> onBug) {
        return new GuardedLoop(this, onBug, Optional.of(this));
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(() -> run(task));
    }

    @Override
    public Timer schedule(long delayNanos, Runnable task) {
        return loop.schedule(delayNanos, () -> run(task));
    }

    @Override
    public Clock clock() {
        return loop.clock();
    }

    @Override
    public boolean inEventLoop() {
        return loop.inEventLoop();
    }

    @Override
    public double slowdown() {
        return loop.slowdown();
    }

    /** Whether the node has halted, so that no task runs any more. */
    public boolean halted() {
        return whole == this ? halted : whole.halted();
    }

    /** Runs a task here and now, unless halted. */
    public void run(Runnable task) {
        if (halted()) {
            return;
        }
        try {
            task.run();
        } catch (RuntimeException | Error bug) {
            end(bug);
        }
    }

    /**
     * Like {@link #run}, for a caller that needs the answer.
     *
     * @throws IllegalStateException if halted
     */
    public <T> T call(Supplier<T> task) {
        if (halted()) {
            throw new IllegalStateException("the node has stopped after a fatal error");
        }
        try {
            return task.get();
        } catch (RuntimeException | Error bug) {
            end(bug);
            throw bug;
        }
    }

    /**
     * Runs blocking work on the executor and delivers its outcome on the loop.
     *
     * @param onFailed receives a disk fault. Any other failure is a bug and halts the loop. In the view of a part, a
     *     bug ends only that part and is also passed to {@code onFailed}.
     */
    public <T> void offload(
            Executor executor, Supplier<T> work, Consumer<T> onDone, Consumer<StorageException> onFailed) {
        executor.execute(() -> {
            T result;
            try {
                result = work.get();
            } catch (StorageException fault) {
                execute(() -> onFailed.accept(fault));
                return;
            } catch (RuntimeException | Error bug) {
                fail(bug);
                if (whole != this) {
                    execute(() -> onFailed.accept(new StorageException(Path.of("."), "the work has failed", bug)));
                }
                return;
            }
            execute(() -> onDone.accept(result));
        });
    }

    /** Reports a bug that surfaced on another thread. */
    public void fail(Throwable bug) {
        loop.execute(() -> end(bug));
    }

    private void end(Throwable bug) {
        if (whole == this) {
            halt(bug);
        } else if (bug instanceof RuntimeException || bug instanceof InvariantViolation) {
            onFatal.accept(bug);
        } else {
            throw (Error) bug;
        }
    }

    private void halt(Throwable bug) {
        if (!halted) {
            halted = true;
            onFatal.accept(bug);
        }
    }
}
