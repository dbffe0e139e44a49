/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.LogRecord;
import io.quorate.client.codec.Codec;
import io.quorate.client.codec.RecordCodec;
import java.util.UUID;

/**
 * An order to move money from one account to another.
 *
 * @param id chosen by the sender, so that the order can be sent again
 */
public record Transfer(UUID id, String from, String to, long cents) {
    /** The constructor's checks are part of decoding, so an invalid order fails before any money has moved. */
    static final RecordCodec<String, Transfer> RECORDS =
            new RecordCodec<>(Codec.text(), Codec.text().map(Transfer::format, Transfer::parse));

    public Transfer {
        if (cents <= 0 || from.equals(to) || !from.matches("\\S+") || !to.matches("\\S+")) {
            throw new IllegalArgumentException("a transfer needs a positive amount, and two names without spaces");
        }
    }

    /** The key keeps the orders of one payer in their order. */
    LogRecord toRecord() {
        return RECORDS.encode(from, this);
    }

    /** The id of the booking for a step. It is the same in every attempt. */
    UUID idOf(String step) {
        return UUID.nameUUIDFromBytes((id + " " + step).getBytes(UTF_8));
    }

    private String format() {
        return id + " " + from + " " + to + " " + cents;
    }

    private static Transfer parse(String text) {
        String[] fields = text.split(" ", -1);
        if (fields.length != 4) {
            throw new IllegalArgumentException("a transfer has 4 fields, and this one has " + fields.length);
        }
        return new Transfer(UUID.fromString(fields[0]), fields[1], fields[2], Long.parseLong(fields[3]));
    }
}
