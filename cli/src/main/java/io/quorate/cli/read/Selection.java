/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.client.ReaderConfig.Position;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * The records that a read without a group prints.
 *
 * @param until an offset or a time, before which the read ends
 * @param last  only so many records before the end
 * @param limit the most records to print; 0: no limit
 */
record Selection(Position from, Optional<Position> until, OptionalInt last, RecordFilter filter, long limit) {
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
