/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.queue;

import io.quorate.client.ReceivedRecord;
import java.time.Duration;
import java.util.Optional;

/**
 * One delivery of a record to a {@link Worker}. Its text names the record, such as {@code mails/0@42}.
 *
 * <p>The methods that choose an {@link Outcome} take effect when the handler ends, even if it throws. The last call counts.
 */
public interface Job {
    /** How a worker settles a job. */
    enum Outcome {
        /** The work is done, and the record never comes again. */
        ACCEPTED,
        /** The work has failed. The record comes again later, unless this was its last delivery. */
        RELEASED,
        /** The record becomes a dead letter. If the queue has no topic for those, the record is skipped and counted. */
        REJECTED,
        /** The record comes again at once, and this delivery does not count. */
        HANDED_BACK
    }

    String topic();

    /** The record, with its partition, offset and headers. */
    ReceivedRecord received();

    default Optional<byte[]> key() {
        return received().key();
    }

    default byte[] value() {
        return received().value();
    }

    /** How often the record was delivered, including this time. */
    int deliveries();

    /** Releases the record as an exception would: it comes again after the queue's back-off. */
    void release(String cause);

    /** Releases the record with a delay of up to 30 days in place of the back-off. */
    void release(String cause, Duration delay);

    /** Gives the record up, because no retry can succeed. Its dead letter names the cause. */
    void reject(String cause);

    /** Leaves the record to other workers, for a fault of this one. Stop this worker too, or it may get the record again. */
    void handBack();
}
