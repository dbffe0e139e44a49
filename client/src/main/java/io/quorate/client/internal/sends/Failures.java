/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.sends;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;

/** Counts the failed sends that the application has not dealt with. Thread-safe. */
public final class Failures {
    /** Bounds the memory of an application that never looks. Further failures count under the last entry. */
    private static final int MOST_ENTRIES = 100;

    /** Sends that have failed together. */
    public final class Entry {
        private final QuorateException error;
        private long sends;
        private boolean mayBeApplied;

        private Entry(QuorateException error) {
            this.error = error;
        }

        /** The application has dealt with one of these sends. */
        void removeOne() {
            synchronized (Failures.this) {
                sends--;
                if (sends == 0) {
                    entries.remove(this);
                }
            }
        }
    }

    private final SequencedSet<Entry> entries = new LinkedHashSet<>();

    public synchronized Entry add(QuorateException error) {
        if (entries.isEmpty() || (!entries.getLast().error.equals(error) && entries.size() < MOST_ENTRIES)) {
            entries.add(new Entry(error));
        }
        Entry last = entries.getLast();
        last.sends++;
        last.mayBeApplied |= error.outcome() == Outcome.UNKNOWN;
        return last;
    }

    synchronized boolean isEmpty() {
        return entries.isEmpty();
    }

    /** As {@link #summary}, and forgets the failures, because the caller reports them. */
    public synchronized Optional<QuorateException> take(String whose) {
        Optional<QuorateException> summary = summary(whose);
        entries.clear();
        return summary;
    }

    /**
     * One exception for all failures, with the reason of the first. It is never retriable: the call that throws it would
     * not send the records again.
     *
     * @param whose goes on after "2 sends", for example "to topic 'orders'"
     */
    synchronized Optional<QuorateException> summary(String whose) {
        if (entries.isEmpty()) {
            return Optional.empty();
        }
        QuorateException first = entries.getFirst().error;
        long sends = entries.stream().mapToLong(entry -> entry.sends).sum();
        String text = sends == 1
                ? "a send " + whose + " has failed: "
                : sends + " sends " + whose + " have failed; the first: ";
        return Optional.of(new QuorateException(
                first.reason(),
                text + first.getMessage(),
                false,
                entries.stream().anyMatch(entry -> entry.mayBeApplied) ? Outcome.UNKNOWN : Outcome.NOT_APPLIED,
                first,
                first.metadata(),
                first.lastRefusal().orElse(null)));
    }
}
