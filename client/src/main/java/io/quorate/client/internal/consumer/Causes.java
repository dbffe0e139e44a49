/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.consumer;

import io.quorate.client.QuorateException;
import io.quorate.client.consumer.UndecodableRecordException;
import io.quorate.client.internal.checkpoint.CheckpointException;
import io.quorate.client.internal.net.Failure;
import java.nio.channels.ClosedByInterruptException;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads a failure together with its causes, since handlers and their libraries wrap exceptions. */
public final class Causes {
    /** Also ends a chain of causes that is a circle. */
    private static final int MOST = 64;

    private Causes() {}

    private static Stream<Throwable> of(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MOST);
    }

    /** An {@code InterruptedIOException} does not count: sockets and HTTP clients throw it for their timeouts. */
    static boolean includeInterrupt(Throwable failure) {
        return of(failure)
                .anyMatch(
                        cause -> cause instanceof InterruptedException || cause instanceof ClosedByInterruptException);
    }

    /** Whether the library itself knows that every other record would fail in the same way. */
    static boolean hitEveryRecord(Throwable failure) {
        return of(failure).anyMatch(CheckpointException.class::isInstance)
                || stopOfProducer(failure).isPresent();
    }

    /** The refusal of a producer that is closed, or has stopped at an earlier failure. */
    public static Optional<QuorateException> stopOfProducer(Throwable failure) {
        return of(failure)
                .filter(QuorateException.class::isInstance)
                .map(QuorateException.class::cast)
                .filter(refusal -> refusal.metadata().containsKey(Failure.PRODUCER_STOPPED))
                .findFirst();
    }

    public static String describe(Throwable failure) {
        return String.join("; caused by ", of(failure).map(String::valueOf).toList());
    }

    /** Leaves out the exception of a codec, which may quote the record. */
    static String describeForLog(Throwable failure) {
        long harmless = of(failure)
                .takeWhile(cause -> !(cause instanceof UndecodableRecordException))
                .count();
        return String.join(
                "; caused by ",
                of(failure).limit(harmless + 1).map(String::valueOf).toList());
    }
}
