/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.sim.invariant.Invariant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * One transaction as its writer means it. Each marker that ends one of its batches tells its outcome, and so does each
 * answer. The first of them fixes the outcome, and all others must agree.
 */
public final class SentTransaction {
    private final String label;
    private final ProducerEpoch producer;
    private final ClientHistory history;
    private final List<SentBatch> batches = new ArrayList<>();

    /** Its batches that are in a log, and that no marker has ended yet. */
    private final Set<SentBatch> open = new LinkedHashSet<>();

    private Runnable onCommitted = () -> {};
    private boolean isCommitAsked;
    private boolean hasCommitted;

    /** The marker or answer that has told the outcome first; null while it is unknown. */
    private @Nullable String witness;

    public SentTransaction(String label, ProducerEpoch producer, ClientHistory history) {
        this.label = label;
        this.producer = producer;
        this.history = history;
    }

    public ProducerEpoch producer() {
        return producer;
    }

    public List<SentBatch> batches() {
        return Collections.unmodifiableList(batches);
    }

    /** Call it before the first attempt of the batch. */
    public void add(SentBatch batch) {
        batches.add(batch);
        batch.joins(this);
    }

    /** Runs the check once, when a commit becomes known. */
    public void whenCommitted(Runnable check) {
        onCommitted = check;
    }

    /** The writer has all its acknowledgements, and sends its commit. */
    public void onCommitAsked() {
        isCommitAsked = true;
    }

    void onAppended(SentBatch batch) {
        open.add(batch);
    }

    void onEnded(SentBatch batch, boolean commit) {
        open.remove(batch);
        require(
                !commit || isCommitAsked,
                Invariant.ALL_OR_NONE,
                "group %d commits %s, whose writer has not asked for that",
                batch.groupId(),
                this);
        require(
                !commit || !history.isFenced(producer),
                Invariant.OLD_EPOCH_NEVER_COMMITS,
                "group %d commits %s after a higher epoch was given out",
                batch.groupId(),
                this);
        settle(commit, "a marker in group " + batch.groupId(), Invariant.ALL_OR_NONE);
    }

    /**
     * The writer is told the outcome.
     *
     * @param isGone tells the groups whose markers are not watched any more
     */
    public void onAnswered(boolean commit, String answer, LongPredicate isGone) {
        settle(commit, "the answer " + answer, Invariant.ANSWERED_OUTCOME_IS_TRUE);
        for (SentBatch batch : open) {
            require(
                    !commit || isGone.test(batch.groupId()),
                    Invariant.ANSWERED_OUTCOME_IS_TRUE,
                    "the commit of %s is answered, but no marker has ended its %s",
                    this,
                    batch);
        }
    }

    private void settle(boolean commit, String by, Invariant invariant) {
        require(
                witness == null || commit == hasCommitted,
                invariant,
                "%s is %s by %s, but not by %s",
                this,
                commit ? "committed" : "aborted",
                by,
                witness);
        if (witness == null) {
            witness = by;
            hasCommitted = commit;
            if (commit) {
                onCommitted.run();
            }
        }
    }

    @Override
    public String toString() {
        return label + " (" + producer + ")";
    }
}
