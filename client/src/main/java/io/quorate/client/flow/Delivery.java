/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.flow;

import io.quorate.client.consumer.ConsumedRecord;

/** A record that a {@link RecordPublisher} has emitted. It counts as processed only when it is acknowledged. */
public final class Delivery {
    private final ConsumedRecord record;
    private final Runnable acknowledgement;

    Delivery(ConsumedRecord record, Runnable acknowledgement) {
        this.record = record;
        this.acknowledgement = acknowledgement;
    }

    public ConsumedRecord record() {
        return record;
    }

    /**
     * Says that the record is processed. Any thread may call it, in any order, and it does not block. It has no effect a
     * second time, without a group, or after the member has given the partition up.
     */
    public void acknowledge() {
        acknowledgement.run();
    }
}
