/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Checks that the unsigned numbers in a request fit into Java's signed types. The node itself checks names and limits.
 */
public final class Requests {
    private Requests() {}

    /** Thrown for an invalid request. The client gets its refusal. */
    public static final class InvalidRequestException extends Exception {
        private static final long serialVersionUID = 1L;

        private final transient Refusal refusal;

        public InvalidRequestException(String field, String message) {
            this(invalid(field, message));
        }

        public InvalidRequestException(Refusal refusal) {
            // No stack trace: one message can have thousands of invalid items.
            super(refusal.message(), null, false, false);
            this.refusal = refusal;
        }

        public Refusal refusal() {
            return refusal;
        }
    }

    public static Refusal invalid(String field, String message) {
        return new Refusal(Reason.INVALID_ARGUMENT, field + ": " + message, Map.of("field", field), -1);
    }

    public static TopicPartition partition(String topic, int partition, long groupId) throws InvalidRequestException {
        return new TopicPartition(topic, count("partition", partition), number("group_id", groupId));
    }

    public static int count(String field, int unsigned) throws InvalidRequestException {
        if (unsigned < 0) {
            throw new InvalidRequestException(
                    field, "at most " + Integer.MAX_VALUE + ", was " + Integer.toUnsignedString(unsigned));
        }
        return unsigned;
    }

    public static long number(String field, long unsigned) throws InvalidRequestException {
        if (unsigned < 0) {
            throw new InvalidRequestException(
                    field, "at most " + Long.MAX_VALUE + ", was " + Long.toUnsignedString(unsigned));
        }
        return unsigned;
    }

    public static OptionalLong optional(boolean present, String field, long unsigned) throws InvalidRequestException {
        return present ? OptionalLong.of(number(field, unsigned)) : OptionalLong.empty();
    }
}
