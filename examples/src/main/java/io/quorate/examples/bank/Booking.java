/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.LogRecord;
import io.quorate.client.ReceivedRecord;
import java.util.UUID;

/**
 * The bank's only event: money has come into an account, or has left it.
 *
 * @param id chosen by the sender of the command, so that the command can be sent again
 * @param cents negative for a withdrawal
 */
public record Booking(UUID id, String account, long cents) {
    static Booking of(ReceivedRecord record) {
        String[] fields = new String(record.value(), UTF_8).split(" ");
        return new Booking(
                UUID.fromString(fields[0]), new String(record.key().orElseThrow(), UTF_8), Long.parseLong(fields[1]));
    }

    LogRecord toRecord() {
        return LogRecord.of(account.getBytes(UTF_8), (id + " " + cents).getBytes(UTF_8));
    }
}
