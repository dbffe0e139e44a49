/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

/**
 * Records that a consumer cannot deliver. It goes on after them only if its {@link Handler} agrees.
 *
 * <p>A wrong checksum, or a missing library for a batch's compression, is an error and no gap, because the records
 * still exist.
 */
public sealed interface Gap {
    /** Decides about gaps, on the polling thread, after the records before the gap were delivered. */
    @FunctionalInterface
    interface Handler {
        /**
         * Returns to accept the gap. If this method throws, so does {@code poll}. The partition then stays before the
         * gap, and reports it again at its next turn.
         */
        void onGap(Gap gap);
    }

    TopicPartition partition();

    /** The first offset that is not delivered. */
    long firstOffset();

    /** The offset at which the consumer goes on. */
    long nextOffset();

    /** A sentence for a log or a terminal. */
    String describe();

    private static String records(Gap gap) {
        return "the records " + gap.firstOffset() + " to " + (gap.nextOffset() - 1) + " of " + gap.partition();
    }

    /** Retention or an operator deleted the records before they were read. */
    record Trimmed(TopicPartition partition, long firstOffset, long nextOffset) implements Gap {
        @Override
        public String describe() {
            return records(this) + " were trimmed before they were read";
        }
    }

    /** The records are damaged on all replicas, and an operator has accepted that. */
    record Lost(TopicPartition partition, long firstOffset, long nextOffset) implements Gap {
        @Override
        public String describe() {
            return records(this) + " are lost, which an operator has accepted";
        }
    }

    /** The batch is stored as its producer sent it, but its content is malformed or unpacks to too many bytes. */
    record Undecodable(TopicPartition partition, long firstOffset, long nextOffset, String problem) implements Gap {
        @Override
        public String describe() {
            return records(this) + " cannot be decoded: " + problem;
        }
    }

    /**
     * The topic was deleted and created again, or a restore has replaced the partition. The consumer goes on at offset 0
     * of the new one, so it delivers the records of a restored topic again.
     *
     * <p>If a {@linkplain ConsumerConfig#withCheckpoints stored checkpoint} is of the deleted topic, accepting the gap is not
     * enough. The consumer throws until that checkpoint is mended or deleted, or the application seeks.
     *
     * @param firstOffset the position in the deleted topic; 0 if this consumer had none
     */
    record Recreated(TopicPartition partition, long firstOffset) implements Gap {
        @Override
        public long nextOffset() {
            return 0;
        }

        @Override
        public String describe() {
            return "the topic of " + partition
                    + " was deleted and then created again or restored, so offset 0 has either a new record or a repeated one";
        }
    }
}
