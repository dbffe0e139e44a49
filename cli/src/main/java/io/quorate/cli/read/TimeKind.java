/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliException;
import io.quorate.client.ReceivedRecord;

/** Which of a record's two times the option {@code --by} means. */
enum TimeKind {
    APPEND_TIME,
    TIMESTAMP;

    static TimeKind parse(String text) {
        return switch (text) {
            case "append-time" -> APPEND_TIME;
            case "timestamp" -> TIMESTAMP;
            default ->
                throw CliException.usage(
                        "--by " + text + " is no time of a record", "write --by append-time or --by timestamp");
        };
    }

    long millisOf(ReceivedRecord record) {
        return this == TIMESTAMP ? record.timestampMillis() : record.appendTimeMillis();
    }
}
