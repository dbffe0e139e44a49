/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.restore;

import io.quorate.internal.v1.StoredTransaction;
import io.quorate.internal.v1.TransactionOutcome;
import io.quorate.internal.v1.TransactionalId;
import io.quorate.node.api.OpenTransaction;
import io.quorate.node.transactions.coordinator.TransactionReplay;
import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.LogEntry;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Notes at which entries one coordinator has decided and finished the transactions that are near its cut. */
final class Decisions implements LogCut.Reader {

    static final long NEVER = Long.MAX_VALUE;

    /** Names a transaction in all logs. */
    record Key(long producerId, long number) {
        static Key of(OpenTransaction open) {
            return new Key(open.producer().id(), open.number());
        }
    }

    /**
     * @param decidedIndex {@link #NEVER} if the archive does not have that entry
     * @param doneIndex the entry from which on the coordinator takes all participants for told
     */
    record Decision(long decidedIndex, long doneIndex, boolean commits) {}

    final LogCut cut;
    private TransactionReplay replay = new TransactionReplay();
    private final Map<Key, Decision> near = new LinkedHashMap<>();

    /** The commits that are stamped after the time, and may yet have an end that is stamped before it. */
    final Map<Key, TransactionalId> commitsAhead = new LinkedHashMap<>();

    private boolean hasBegun;
    private long appliedIndex;

    Decisions(LogCut cut) {
        this.cut = cut;
    }

    @Override
    public void restore(GroupSnapshot snapshot) {
        replay.restore(snapshot);
        appliedIndex = snapshot.last().index();
    }

    @Override
    public void apply(LogEntry entry, boolean isAhead) {
        if (isAhead) {
            begin();
        }
        appliedIndex = entry.index();
        List<TransactionalId> changed = replay.apply(entry);
        if (isAhead) {
            changed.forEach(this::note);
        }
    }

    @Override
    public void onEnd() {
        begin();
        replay = new TransactionReplay();
    }

    @Override
    public long rows() {
        return (long) near.size() + commitsAhead.size();
    }

    private void begin() {
        if (!hasBegun) {
            hasBegun = true;
            long index = appliedIndex;
            // All of these are kept.
            appliedIndex = 0;
            replay.all().forEach(this::note);
            appliedIndex = index;
        }
    }

    private void note(TransactionalId id) {
        if (id.hasOpen()) {
            near.putIfAbsent(keyOf(id.getOpen()), new Decision(NEVER, NEVER, false));
        }
        StoredTransaction last = id.getLast();
        Decision known = near.getOrDefault(keyOf(last), new Decision(NEVER, NEVER, false));
        boolean commits = last.getOutcome() == TransactionOutcome.TRANSACTION_OUTCOME_COMMITTED;
        if (commits && appliedIndex > 0 && known.decidedIndex() == NEVER && cut.mayBeCause()) {
            commitsAhead.put(keyOf(last), id);
        }
        near.put(
                keyOf(last),
                new Decision(
                        Math.min(known.decidedIndex(), appliedIndex),
                        last.getParticipantsCount() == 0 ? Math.min(known.doneIndex(), appliedIndex) : NEVER,
                        commits));
    }

    private static Key keyOf(StoredTransaction transaction) {
        return new Key(transaction.getProducer().getId(), transaction.getNumber());
    }

    /** Only after the scan. A transaction that was finished and replaced before the cut counts as an abort, as in an inquiry. */
    Decision of(Key key) {
        return near.getOrDefault(
                key, key.number() > appliedIndex ? new Decision(NEVER, NEVER, false) : new Decision(0, 0, false));
    }
}
