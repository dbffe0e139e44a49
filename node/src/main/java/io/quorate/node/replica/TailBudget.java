/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replica;

/**
 * Limits the memory for the tails of all logs on this node. Above the limit, one group after the other drops the older
 * half of its tail, the least recently active group first. Event loop only.
 */
public final class TailBudget {
    /** The entries that one group keeps in memory for followers and readers. */
    interface Tail {
        long tailBytes();

        /** Drops the oldest entries until the rest fits into {@code maxBytes}. */
        void shrinkTail(long maxBytes);
    }

    private static final Tail NO_TAIL = new Tail() {
        @Override
        public long tailBytes() {
            return 0;
        }

        @Override
        public void shrinkTail(long maxBytes) {}
    };

    private final long maxBytes;
    /** Joins the ends of a ring of all accounts with entries. The least recently changed one follows it. */
    private final Account ends = new Account(NO_TAIL);

    private long bytes;

    /** @param maxBytes the limit for all tails together */
    public TailBudget(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Starts to count a tail. */
    Account open(Tail tail) {
        return new Account(tail);
    }

    /** The part of the budget that one tail takes. */
    final class Account {
        private final Tail tail;
        private long counted;
        private Account older = this;
        private Account newer = this;

        private Account(Tail tail) {
            this.tail = tail;
        }

        /** Notes the present size of the tail, and shrinks tails until all of them fit. */
        void update() {
            if (tail.tailBytes() != counted) {
                count();
            }
            while (bytes > maxBytes) {
                Account idlest = ends.newer;
                idlest.tail.shrinkTail(idlest.counted / 2);
                idlest.count();
            }
        }

        /** Stops counting the tail, until the next update. */
        void clear() {
            bytes -= counted;
            counted = 0;
            older.newer = newer;
            newer.older = older;
            older = this;
            newer = this;
        }

        private void count() {
            clear();
            counted = tail.tailBytes();
            bytes += counted;
            if (counted > 0) {
                older = ends.older;
                newer = ends;
                older.newer = this;
                ends.older = this;
            }
        }
    }

    /** The size of all tails together. */
    long bytes() {
        return bytes;
    }
}
