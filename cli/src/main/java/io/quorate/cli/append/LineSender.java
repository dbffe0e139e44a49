/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.base.CliException;
import io.quorate.cli.input.InputRecord;
import io.quorate.client.AppendResult;
import io.quorate.client.Producer;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Sends the lines of one {@code append} until the first one fails, and then says which lines are still missing. A thread
 * of its own reads them, so that a failure ends the command also while the input is silent.
 */
final class LineSender {
    /** A longer list of lines goes into a file of arguments. */
    private static final int LONGEST_LIST = 200;

    private final InputLines input;
    private final Destinations destinations;
    private final AckLedger ledger;

    /** Completes at the end of the input, or at the first failure. */
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** Held while a line is given to the producer. It guards {@code lastSent}. */
    private final Object sending = new Object();

    private long lastSent;

    // The client's thread writes these, and the command reads them after the flush.
    private final LineNumbers missing = new LineNumbers();
    private long doubtful;
    private long firstDoubtful = Long.MAX_VALUE;
    private long lastStored;
    private @Nullable CliException failure;

    /** @param destinations their producers must stop at their first failure */
    LineSender(InputLines input, Destinations destinations, AckLedger ledger) {
        this.input = input;
        this.destinations = destinations;
        this.ledger = ledger;
    }

    /** @throws CliException unless all lines are acknowledged */
    void sendAll() {
        Thread reader = new Thread(this::read, "quorate-input");
        reader.setDaemon(true);
        reader.start();
        CliException unreadable = null;
        try {
            ended.join();
        } catch (CompletionException e) {
            if (!(e.getCause() instanceof CliException known)) {
                throw e;
            }
            unreadable = known;
        }
        long last;
        synchronized (sending) {
            last = lastSent;
        }
        destinations.flush();
        CliException first = failure == null ? unreadable : failure;
        if (first != null) {
            missing.addBehind(last, input.wanted());
            throw missing.isEmpty() ? first : first.withAdvice(wayOn());
        }
    }

    private void read() {
        try {
            input.forEach(this::send);
            ended.complete(null);
        } catch (RuntimeException | Error e) {
            ended.completeExceptionally(e);
        }
    }

    private boolean send(InputRecord read, long number) {
        synchronized (sending) {
            if (ended.isDone()) {
                return false;
            }
            destinations.check(read);
            List<Producer> producers;
            try {
                producers = destinations.of(read);
            } catch (QuorateException e) {
                throw CliException.of(e, input.place(number, read.line()));
            }
            // The callback must not keep the record in memory.
            long line = read.line();
            lastSent = number;
            for (Producer producer : producers) {
                ledger.onSend();
                producer.send(read.record(), (result, error) -> onCompletion(number, line, result, error));
            }
            return true;
        }
    }

    private void onCompletion(long number, long line, @Nullable AppendResult result, @Nullable QuorateException error) {
        ledger.onCompletion(result, error);
        if (error == null) {
            lastStored = Math.max(lastStored, number);
            return;
        }
        missing.add(number, number);
        if (error.outcome() == Outcome.UNKNOWN) {
            doubtful++;
            firstDoubtful = Math.min(firstDoubtful, number);
        }
        if (failure == null) {
            failure = CliException.of(error, input.place(number, line));
            ended.complete(null);
        }
    }

    private String wayOn() {
        String doubt = doubtful == 0
                ? ""
                : doubtful + (doubtful == 1 ? " line" : " lines") + " from " + input.place(firstDoubtful)
                        + " on got no answer, and may be in the log; quorate read shows which, so that none is appended twice\n";
        String stored = lastStored > missing.first()
                ? "other partitions have taken later lines; to leave those out and "
                : "to ";
        return doubt + stored + "go on from " + input.place(missing.first())
                + ", mend the cause, and run this command on the same input again with "
                + argumentsFor(missing.toString());
    }

    private static String argumentsFor(String lines) {
        String arguments = "--only-lines " + lines;
        if (lines.length() <= LONGEST_LIST) {
            return arguments;
        }
        try {
            Path file = Files.createTempFile("quorate-append-", ".args");
            return "@" + Files.writeString(file, arguments + "\n");
        } catch (IOException noRoom) {
            return arguments;
        }
    }
}
