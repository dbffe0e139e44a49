/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Pause;
import io.quorate.cli.output.Terminal;
import io.quorate.cli.output.TextBytes;
import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Repeats a call about a link until it is done, and says what it waits for. */
final class Attempts {
    private static final long PAUSE_MILLIS = 250;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    /** The numbers in an obstacle change with each answer, which would flood the terminal. */
    private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Terminal terminal;
    private final Duration timeout;
    private final long startNanos = System.nanoTime();

    private List<String> shown = List.of();
    private long shownNanos;

    Attempts(Terminal terminal, Duration timeout) {
        this.terminal = terminal;
        this.timeout = timeout;
    }

    /** The client repeats a request silently, so one request does not get all of {@code --timeout}. */
    static Duration requestTimeout(Duration timeout) {
        return timeout.compareTo(REQUEST_TIMEOUT) < 0 ? timeout : REQUEST_TIMEOUT;
    }

    /**
     * Returns the last answer, also if the time is over.
     *
     * @param advice for the case that the last call has failed
     */
    <T> T repeat(Supplier<T> call, Predicate<T> isDone, Function<T, List<String>> reasons, String advice) {
        while (true) {
            try {
                T status = call.get();
                if (isDone.test(status) || isOver()) {
                    return status;
                }
                show(reasons.apply(status));
            } catch (QuorateException e) {
                if (!e.isRetriable() && !e.reason().equals("SOURCE_UNAVAILABLE")) {
                    throw e;
                }
                if (isOver()) {
                    throw CliException.of(e).withAdvice(advice);
                }
                show(List.of(String.valueOf(e.getMessage())));
            }
            Pause.millis(PAUSE_MILLIS);
        }
    }

    private boolean isOver() {
        return Duration.ofNanos(System.nanoTime() - startNanos).compareTo(timeout) >= 0;
    }

    private void show(List<String> reasons) {
        if (shown.isEmpty() || (!reasons.equals(shown) && System.nanoTime() - shownNanos >= REPEAT_NANOS)) {
            reasons.forEach(reason -> terminal.error("waiting: " + TextBytes.escaped(reason)));
            shown = reasons;
            shownNanos = System.nanoTime();
        }
    }
}
