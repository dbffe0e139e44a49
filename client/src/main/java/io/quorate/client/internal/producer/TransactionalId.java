/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.ProducerConfig.Identity;
import io.quorate.v1.TransactionProducer;

/** A transactional id, and the producer id and epoch of its present transaction. Thread-safe. */
public final class TransactionalId {
    private final String name;
    private volatile TransactionProducer producer;

    public TransactionalId(String name, TransactionProducer first) {
        this.name = name;
        this.producer = first;
    }

    public String name() {
        return name;
    }

    public TransactionProducer producer() {
        return producer;
    }

    public Identity identity() {
        TransactionProducer present = producer;
        return new Identity(present.getId(), present.getEpoch());
    }

    /** Every batch of the last transaction must be acknowledged, or its producer stopped. */
    public void advance(TransactionProducer next) {
        producer = next;
    }
}
