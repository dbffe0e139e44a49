/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.output.Terminal;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Shows on a terminal how far an {@code append} is, also while no line and no answer comes. A line of progress would
 * run into typed input, so a user at the keyboard is only told when answers cease and when they come again.
 */
final class AppendProgress implements AutoCloseable {
    private static final long REPAINT_MILLIS = 100;
    private static final long NOTABLE_SECONDS = 2;

    private final Terminal terminal;
    private final AckLedger ledger;
    private final boolean keyboard;
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private String shown = "";
    private boolean toldOfSilence;
    private boolean closed;

    AppendProgress(Terminal terminal, AckLedger ledger, boolean keyboard) {
        this.terminal = terminal;
        this.ledger = ledger;
        this.keyboard = keyboard;
    }

    void start() {
        if (terminal.errIsTty()) {
            var _ = timer.scheduleWithFixedDelay(this::show, REPAINT_MILLIS, REPAINT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    synchronized void show() {
        if (closed) {
            return;
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(ledger.unansweredNanos());
        boolean silent = seconds >= NOTABLE_SECONDS;
        String silence = "no answer for " + seconds + " s";
        if (!keyboard) {
            String line = ledger.progress() + (silent ? " · " + silence : "");
            if (!line.equals(shown)) {
                shown = line;
                terminal.showProgress(line);
            }
        } else if (silent != toldOfSilence && ledger.firstError().isEmpty()) {
            toldOfSilence = silent;
            terminal.error(silent ? silence + "; still trying" : "the cluster answers again");
        }
    }

    /** Removes the line of progress. */
    @Override
    public synchronized void close() {
        closed = true;
        timer.shutdownNow();
        terminal.showProgress("");
    }
}
