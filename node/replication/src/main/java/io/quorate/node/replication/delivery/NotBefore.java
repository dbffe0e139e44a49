/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.delivery;

import io.quorate.wire.RecordCursor;
import io.quorate.wire.RecordHeader;
import java.nio.charset.StandardCharsets;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the header that schedules a record. It has the milliseconds since 1970, or a time of RFC 3339. */
final class NotBefore {
    private static final String HEADER = "quorate.not-before";
    private static final int MAX_BYTES = 64;
    private static final Pattern NUMBER = Pattern.compile("(\\d+)(\\.\\d*)?");
    private static final Pattern DATE = Pattern.compile("\\d{4}-.+");

    private NotBefore() {}

    /** By the last such header; 0 if there is none, or if it is malformed. */
    static long millisOf(RecordCursor record) {
        byte[] value = null;
        for (RecordHeader header : record.headers()) {
            value = header.name().equals(HEADER) ? header.value() : value;
        }
        return value == null || value.length > MAX_BYTES
                ? 0
                : parse(new String(value, StandardCharsets.US_ASCII).strip());
    }

    private static long parse(String text) {
        try {
            Matcher number = NUMBER.matcher(text);
            if (number.matches()) {
                return Long.parseLong(number.group(1));
            }
            return DATE.matcher(text).matches()
                    ? OffsetDateTime.parse(text.replace(' ', 'T')).toInstant().toEpochMilli()
                    : 0;
        } catch (NumberFormatException | DateTimeParseException malformed) {
            return 0;
        }
    }
}
