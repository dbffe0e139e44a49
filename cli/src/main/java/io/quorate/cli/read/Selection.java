/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * The records that a read without a group prints.
 *
 * @param until an offset or a time, before which the read ends
 * @param time  what a time in {@code from} and {@code until} means
 * @param last  only so many records before the end
 * @param limit the most records to print; 0: no limit
 */
record Selection(
        Position from, Optional<Position> until, TimeKind time, OptionalInt last, RecordFilter filter, long limit) {
    /** Where the log is read from. Timestamps may be in any order, so they are a filter and not a place. */
    Position start() {
        return isTimestamp(from) ? Position.earliest() : from;
    }

    /** Where the log is read to. */
    Optional<Position> end() {
        return until.filter(place -> !isTimestamp(place));
    }

    private boolean isTimestamp(Position place) {
        return time == TimeKind.TIMESTAMP && place instanceof Position.Since;
    }

    /** Chooses among the records between {@link #start} and {@link #end}. */
    Predicate<ReceivedRecord> predicate() {
        if (time == TimeKind.APPEND_TIME) {
            return filter.predicate();
        }
        long fromMillis = from instanceof Position.Since since ? since.millis() : Long.MIN_VALUE;
        long lastMillis = untilMillis() == Long.MAX_VALUE ? Long.MAX_VALUE : untilMillis() - 1;
        return filter.predicate()
                .and(record -> record.timestampMillis() >= fromMillis && record.timestampMillis() <= lastMillis);
    }

    boolean hasTime() {
        return from instanceof Position.Since || until.orElse(null) instanceof Position.Since;
    }

    boolean hasOffset() {
        return from instanceof Position.Offset || untilOffset().isPresent();
    }

    OptionalLong untilOffset() {
        return until.orElse(null) instanceof Position.Offset end ? OptionalLong.of(end.offset()) : OptionalLong.empty();
    }

    /** In ms since 1970; the highest number if the end is no time. */
    long untilMillis() {
        return until.orElse(null) instanceof Position.Since end ? end.millis() : Long.MAX_VALUE;
    }
}
