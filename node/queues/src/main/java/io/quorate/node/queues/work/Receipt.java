/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.work;

import java.util.Arrays;
import java.util.Optional;

/** Names one delivery of a record. It is no secret, and grants nothing: a settlement needs the same rights as a delivery. */
public record Receipt(long groupId, long offset, long epoch, long lock) {
    private static final int MAX_LENGTH = 100;

    /** The text needs no quotes in a shell, and no escapes in JSON. */
    public String text() {
        return groupId + "." + offset + "." + epoch + "." + lock;
    }

    /** Empty unless {@link #text} gives exactly this text. */
    public static Optional<Receipt> parse(String text) {
        if (text.length() > MAX_LENGTH) {
            return Optional.empty();
        }
        try {
            long[] numbers = Arrays.stream(text.split("\\.", -1))
                    .mapToLong(Long::parseLong)
                    .toArray();
            if (numbers.length != 4 || numbers[1] < 0 || numbers[1] == Long.MAX_VALUE) {
                return Optional.empty();
            }
            return Optional.of(new Receipt(numbers[0], numbers[1], numbers[2], numbers[3]))
                    .filter(receipt -> receipt.text().equals(text));
        } catch (NumberFormatException malformed) {
            return Optional.empty();
        }
    }
}
