/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.ProducerConfig.Identity;
import io.quorate.client.internal.producer.PendingBatch.Fate;
import io.quorate.v1.AppendSessionBatch;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The batches of one partition that have sequence numbers: those under way in the open session, and those to be sent in
 * the next one. Loop only.
 *
 * <pre>
 *  add --number--> unsent --send--> sent --acknowledge-->
 *                    | ^              |
 *            fail <--+ +--take back---+
 * </pre>
 *
 * <p>A batch keeps its sequence and bytes when it is sent again. So the partition recognises the repetition.
 *
 * <p>Invariant: sequences ascend over {@code sent} and then {@code unsent}, without a gap.
 */
final class NumberedBatches {
    private static final SecureRandom PRODUCER_IDS = new SecureRandom();
    /** A node refuses a batch of a session that has this much under way. */
    private static final long WINDOW_BYTES = 8 << 20;

    private final ArrayDeque<PendingBatch> sent = new ArrayDeque<>();
    private final ArrayDeque<PendingBatch> unsent = new ArrayDeque<>();
    private int epoch;
    private long producerId;
    private long sentBytes;
    private long nextSequence;
    private long nextRequestId = 1;

    NumberedBatches(Optional<Identity> identity) {
        this.producerId = identity.map(Identity::producerId).orElseGet(NumberedBatches::newProducerId);
        this.epoch = identity.map(Identity::epoch).orElse(0);
    }

    private static long newProducerId() {
        long id = PRODUCER_IDS.nextLong() & Long.MAX_VALUE;
        return id == 0 ? newProducerId() : id;
    }

    /** Another identity starts again at sequence 0. There must be no batches then. */
    void continueAs(Identity identity) {
        if (identity.producerId() != producerId || identity.epoch() != epoch) {
            producerId = identity.producerId();
            epoch = identity.epoch();
            nextSequence = 0;
        }
    }

    boolean isEmpty() {
        return sent.isEmpty() && unsent.isEmpty();
    }

    /** The number of batches under way. */
    int sent() {
        return sent.size();
    }

    /** The number of batches to be sent, for the first time or again. */
    int unsent() {
        return unsent.size();
    }

    /** The next batch to be sent. There must be one. */
    PendingBatch firstUnsent() {
        return unsent.element();
    }

    /** The number of batches, from the first one on, that may be on some node. */
    int doubtful() {
        int count = sent.size();
        for (PendingBatch batch : unsent) {
            if (batch.fate() == Fate.NOT_SENT) {
                break;
            }
            count++;
        }
        return count;
    }

    /** All batches in their order. */
    List<PendingBatch> all() {
        List<PendingBatch> all = new ArrayList<>(sent);
        all.addAll(unsent);
        return all;
    }

    /** Adds a new batch behind the others. */
    void add(PendingBatch batch) {
        number(batch);
        unsent.add(batch);
    }

    private void number(PendingBatch batch) {
        batch.number(producerId, epoch, nextSequence);
        nextSequence += batch.recordCount();
    }

    /** Whether one more batch would fit into a window of this many. */
    boolean hasRoom(int window) {
        return sent.size() + unsent.size() < window && sentBytes < WINDOW_BYTES;
    }

    /** Whether there is a next batch, and room for it. A conditional one travels alone, since it may well be refused. */
    boolean maySend(int window) {
        if (unsent.isEmpty() || sent.size() >= window || sentBytes >= WINDOW_BYTES) {
            return false;
        }
        return sent.isEmpty()
                || sent.element().expectedNextOffset().isEmpty()
                        && firstUnsent().expectedNextOffset().isEmpty();
    }

    /** Returns the message for the next batch, which then counts as under way. */
    AppendSessionBatch send() {
        AppendSessionBatch message = firstUnsent().sendAs(nextRequestId++);
        sentBytes += firstUnsent().sentBytes();
        sent.add(unsent.remove());
        return message;
    }

    /** The batch that is to be answered next; null if none is under way. */
    @Nullable
    PendingBatch due() {
        return sent.peek();
    }

    /** Takes out the oldest batch under way. */
    void removeDue() {
        sentBytes -= sent.remove().sentBytes();
    }

    /** Takes out the next batch to be sent. There must be one. */
    PendingBatch removeUnsent() {
        return unsent.remove();
    }

    /**
     * Notes what may have become of the batches under way. A worse fate that is already noted stays.
     *
     * @param nextOffset none of them is in the log at a lower offset
     */
    void doubtSent(Fate fate, long nextOffset) {
        sent.forEach(batch -> batch.doubt(fate, nextOffset));
    }

    /** The session is over: batches that were under way are to be sent again, before all others. */
    void takeBack() {
        sentBytes = 0;
        while (!sent.isEmpty()) {
            unsent.addFirst(sent.pollLast());
        }
    }

    /**
     * Divides all batches that are larger than {@code maxBytes}, down to one record each. No batch may be under way.
     */
    void splitLarger(int maxBytes) {
        List<PendingBatch> whole = new ArrayList<>(unsent);
        unsent.clear();
        for (PendingBatch batch : whole) {
            long sequence = batch.baseSequence();
            for (PendingBatch part : batch.split(maxBytes)) {
                if (part != batch) {
                    part.number(producerId, epoch, sequence);
                    part.inherit(batch);
                }
                sequence += part.recordCount();
                unsent.add(part);
            }
        }
    }

    /**
     * Takes out the last batches that surely are in no log and match the condition, in their order. No batch may be
     * under way.
     */
    List<PendingBatch> withdraw(Predicate<PendingBatch> wanted) {
        List<PendingBatch> withdrawn = new ArrayList<>();
        while (!unsent.isEmpty() && unsent.peekLast().fate() == Fate.NOT_SENT && wanted.test(unsent.peekLast())) {
            PendingBatch batch = unsent.pollLast();
            nextSequence -= batch.recordCount();
            withdrawn.add(batch);
        }
        Collections.reverse(withdrawn);
        return withdrawn;
    }

    /** Gives all batches a new producer id, and sequences from 0. They must surely be in no log. */
    void renewProducer() {
        producerId = newProducerId();
        renumberFrom(0);
    }

    /** Gives all batches sequences from this one on. No copy of them may be in a log, or on its way there. */
    void renumberFrom(long sequence) {
        nextSequence = sequence;
        unsent.forEach(this::number);
    }
}
