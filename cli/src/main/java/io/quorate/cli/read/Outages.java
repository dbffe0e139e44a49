/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Pause;
import io.quorate.cli.output.Terminal;
import io.quorate.client.QuorateException;
import io.quorate.client.ReceivedRecord;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Lets a read that follows the log wait through outages, and tells of each one once. Not thread-safe. */
final class Outages {
    private static final long PAUSE_MILLIS = 200;

    private final Terminal terminal;

    /** The client repeats its error after each request timeout. So an outage is over if it stays away for longer. */
    private final long quietNanos;

    /** The partitions that have failed in this outage, and have had no record since. */
    private final Set<Integer> stuck = new HashSet<>();

    private boolean waiting;
    private long lastErrorNanos;

    Outages(Terminal terminal, Duration requestTimeout) {
        this.terminal = terminal;
        this.quietNanos = 3 * Math.min(requestTimeout.toSeconds() + 1, Integer.MAX_VALUE) * 1_000_000_000L;
    }

    /** @throws QuorateException this error, unless waiting may cure it */
    private void endure(QuorateException error) {
        if (!error.isRetriable()) {
            throw error;
        }
        begin(error);
    }

    /** For a reader that waits by itself, and shows its present trouble. */
    void observe(Optional<QuorateException> trouble) {
        trouble.ifPresentOrElse(this::begin, this::end);
    }

    private void end() {
        if (waiting) {
            waiting = false;
            stuck.clear();
            terminal.error("reading again");
        }
    }

    private void begin(QuorateException error) {
        lastErrorNanos = System.nanoTime();
        if (!waiting) {
            waiting = true;
            terminal.flush();
            terminal.error("waiting: " + error.getMessage());
            CliException.of(error)
                    .hint()
                    .lines()
                    .forEach(hint -> terminal.error("hint: " + terminal.withCommands(hint)));
        }
    }

    /** Opens a reader as soon as that is possible. */
    <T> T open(Supplier<T> opening) {
        while (true) {
            try {
                return opening.get();
            } catch (QuorateException e) {
                // If no node answers at the start, the address is more likely wrong than the cluster away.
                if (!waiting && e.number("answering_nodes").orElse(0) == 0) {
                    throw e;
                }
                endure(e);
                Pause.millis(PAUSE_MILLIS);
            }
        }
    }

    /** Polls a reader. Returns no records during an outage. */
    List<ReceivedRecord> poll(Supplier<List<ReceivedRecord>> poll) {
        try {
            List<ReceivedRecord> records = poll.get();
            if (!records.isEmpty()) {
                stuck.remove(records.get(0).partition());
            }
            boolean served = !records.isEmpty() && stuck.isEmpty();
            if (served || System.nanoTime() - lastErrorNanos > quietNanos) {
                end();
            }
            return records;
        } catch (QuorateException e) {
            endure(e);
            e.number("partition").ifPresent(partition -> stuck.add((int) partition));
            return List.of();
        }
    }
}
