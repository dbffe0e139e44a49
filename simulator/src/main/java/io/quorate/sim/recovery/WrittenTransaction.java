/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.recovery;

import io.quorate.node.api.ProducerEpoch;
import io.quorate.raft.log.Payload;
import io.quorate.sim.check.GivenUp;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A transaction as its writer knows it. It has at most one record in a partition. */
final class WrittenTransaction {

    /** One record. */
    static final class Part {
        final PartitionClients target;
        final Payload batch;
        private final int life;
        private final GivenUp givenUp;
        private final long beganMoment;

        /** Negative until the record is acknowledged. */
        long offset = -1;

        Part(PartitionClients target, Payload batch, GivenUp givenUp) {
            this.target = target;
            this.batch = batch;
            this.life = target.history().life();
            this.givenUp = givenUp;
            this.beganMoment = givenUp.moment();
        }

        /** Whether a loss has come since the transaction began. It can take the marker that begins or ends this part. */
        boolean mayLackMarker() {
            return givenUp.mayHaveLostSince(target.partition().groupId(), beganMoment);
        }

        boolean isBeforeRestore() {
            return target.history().isRestoredFrom(life);
        }

        /** Whether a break has come since the transaction began. */
        boolean isNearBreak() {
            return life != target.history().life();
        }
    }

    /** Differs from that of all other transactions. */
    final String label;

    final ProducerEpoch producer;
    final List<Part> parts = new ArrayList<>();

    boolean isCommitAsked;

    /** The outcome that the writer was told. */
    Optional<Boolean> isCommitted = Optional.empty();

    WrittenTransaction(String label, ProducerEpoch producer) {
        this.label = label;
        this.producer = producer;
    }

    List<Part> unacknowledged() {
        return parts.stream().filter(part -> part.offset < 0).toList();
    }

    void onAnswered(boolean commit) {
        isCommitted = Optional.of(commit);
        if (commit) {
            parts.stream()
                    .filter(part -> !part.isNearBreak())
                    .forEach(part -> part.target.history().onCommitted(part.batch));
        }
    }

    @Override
    public String toString() {
        return label + " of " + producer;
    }
}
