/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import java.util.Arrays;
import java.util.Optional;

/** Names one delivery of a record. It is no secret, and grants nothing: a settlement needs the same rights as a delivery. */
public record Receipt(long groupId, long offset, long epoch, long lock) {
    private static final int MAX_LENGTH = 100;

    /** The text needs no quotes in a shell, and no escapes in JSON. */
    public String text() {
        return prefix(groupId, epoch, lock) + offset;
    }

    /** All receipts of one lock begin with this text, and end with their offset. */
    static String prefix(long groupId, long epoch, long lock) {
        return groupId + "." + epoch + "." + lock + ".";
    }

    /** Empty unless {@link #text} gives exactly this text. */
    public static Optional<Receipt> parse(String text) {
        return new Parser().parse(text);
    }

    /** Reads the prefix once for a run of receipts that share it. */
    static final class Parser {
        private String prefix = "";
        private long[] numbers = {};

        Optional<Receipt> parse(String text) {
            if (text.length() > MAX_LENGTH) {
                return Optional.empty();
            }
            try {
                int offsetAt = text.lastIndexOf('.') + 1;
                if (offsetAt != prefix.length() || !text.startsWith(prefix)) {
                    numbers = Arrays.stream(text.split("\\.", -1))
                            .mapToLong(Parser::number)
                            .toArray();
                    prefix = text.substring(0, offsetAt);
                }
                long offset = number(text.substring(offsetAt));
                return numbers.length != 4 || offset < 0 || offset == Long.MAX_VALUE
                        ? Optional.empty()
                        : Optional.of(new Receipt(numbers[0], offset, numbers[1], numbers[2]));
            } catch (NumberFormatException malformed) {
                return Optional.empty();
            }
        }

        private static long number(String digits) {
            long number = Long.parseLong(digits);
            if (!Long.toString(number).equals(digits)) {
                throw new NumberFormatException(digits);
            }
            return number;
        }
    }
}
