/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.consumer;

import static java.util.Objects.requireNonNull;

import io.quorate.node.api.GroupMembers.Assigned;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.ReadChecker;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/** A partition that a member has got. It reads a few records at a time, from any replica. */
final class OwnedPartition {
    private static final int RECORDS_MAX = 200;

    private final Assigned assigned;
    private final SimulatedGroup group;
    private final Clients clients;
    private long position;
    private long committed;
    private boolean revoked;

    OwnedPartition(Assigned assigned, SimulatedGroup group, Clients clients) {
        this.assigned = assigned;
        this.group = group;
        this.clients = clients;
        this.position = assigned.committed().orElse(0);
        this.committed = assigned.committed().orElse(-1);
    }

    TopicPartition name() {
        return assigned.partition();
    }

    long token() {
        return assigned.generation();
    }

    long position() {
        return position;
    }

    boolean isCommitted() {
        return committed == position;
    }

    void onCommitted(long offset) {
        committed = Math.max(committed, offset);
    }

    boolean isRevoked() {
        return revoked;
    }

    void setRevoked(boolean revoked) {
        this.revoked = revoked;
    }

    /** @param mayWork whether the member may still process records when they arrive */
    void read(Prng prng, BooleanSupplier mayWork) {
        // Looking at the oracle only saves reads that would find nothing.
        if (revoked || isGone() || position == oracle().nextOffset()) {
            return;
        }
        ClientPort port = clients.connect(0, prng);
        ReadSpec spec = new ReadSpec(
                new ReadSpec.From.Offset(position),
                OptionalLong.empty(),
                1 + prng.nextInt(RECORDS_MAX),
                false,
                ReadConsistency.LOCAL);
        Sink sink = new Sink(port, mayWork, new ReadChecker(oracle(), "a member of " + group.name(), position));
        port.open(
                Actions.read(name().topic()),
                api -> api.read(name(), spec, sink).ifOkOrElse(session -> {}, sink::onRefused),
                sink::onRefused);
    }

    private boolean isGone() {
        return clients.checker().isGone(name().groupId());
    }

    private GroupOracle oracle() {
        return clients.checker().oracle(name().groupId());
    }

    /** Called on the node's loop. */
    private final class Sink implements ReadSink {
        private final ClientPort port;
        private final BooleanSupplier mayWork;
        private final ReadChecker reader;

        private Sink(ClientPort port, BooleanSupplier mayWork, ReadChecker reader) {
            this.port = port;
            this.mayWork = mayWork;
            this.reader = reader;
        }

        private void advance(Runnable step) {
            port.reply(() -> {
                if (revoked || isGone() || !mayWork.getAsBoolean() || reader.position() != position) {
                    port.close();
                    return;
                }
                step.run();
                group.onConsumed(name().groupId(), position, reader.position());
                position = reader.position();
            });
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onEntries(List<LogEntry> entries, Marks marks) {
            List<LogEntry> received = List.copyOf(entries);
            advance(() -> reader.onEntries(received));
        }

        @Override
        public void onCaughtUp(Marks marks) {
            // This read does not follow the log.
        }

        @Override
        public void onEnd(Marks marks) {
            // The member's next step reads on.
        }

        @Override
        public void onRefused(Refusal refusal) {
            if (refusal.reason() == Reason.TRIMMED) {
                clients.sightings().met(RareState.CONSUMER_OFFSET_WAS_TRIMMED);
                advance(() -> reader.onTrimmed(
                        Long.parseLong(requireNonNull(refusal.metadata().get("low_watermark")))));
            }
        }
    }
}
