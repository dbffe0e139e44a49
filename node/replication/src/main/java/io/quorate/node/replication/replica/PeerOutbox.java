/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.group.MemberId;
import io.quorate.node.replication.memory.UnflushedBudget;
import io.quorate.node.seam.PeerMessage;
import io.quorate.node.seam.Transport;
import io.quorate.raft.Envelope;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.AppendRequest;
import io.quorate.raft.message.InstallSnapshot;
import io.quorate.raft.message.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Sends a member's messages to the other members. A message that depends on a write is held until that write is
 * durable. Event loop only.
 */
final class PeerOutbox {
    private record Held(long sequence, List<Envelope> envelopes) {}

    private final Transport transport;
    private final long groupId;
    private final ArrayDeque<Held> held = new ArrayDeque<>(1);
    private final int tenure;
    private final UnflushedBudget.Account unflushed;
    private final LongSupplier floor;
    private long persistedSequence;

    PeerOutbox(
            Transport transport, GroupName name, NodeId self, UnflushedBudget.Account unflushed, LongSupplier floor) {
        this.floor = floor;
        this.unflushed = unflushed;
        this.transport = transport;
        this.groupId = name.groupId();
        this.tenure = MemberId.tenure(self);
    }

    void send(List<Envelope> envelopes) {
        for (int i = 0; i < envelopes.size(); i++) {
            Envelope envelope = envelopes.get(i);
            transport.send(
                    MemberId.node(envelope.to()),
                    new PeerMessage.ForGroup(
                            groupId,
                            tenure,
                            MemberId.tenure(envelope.to()),
                            unflushed.withDropped(envelope.message()),
                            envelope.message() instanceof InstallSnapshot snapshot
                                    ? Math.min(floor.getAsLong(), snapshot.nextOffset())
                                    : 0));
        }
    }

    /** Sends the messages once the persist with this sequence is durable. */
    void sendAfter(long sequence, List<Envelope> envelopes) {
        if (envelopes.isEmpty()) {
            return;
        }
        if (sequence <= persistedSequence) {
            send(envelopes);
            return;
        }
        // While the disk hangs, a leader probes after each heartbeat. One answer serves all those probes.
        Held next = new Held(sequence, envelopes);
        if (!next.equals(held.peekLast())) {
            held.add(next);
        }
    }

    /** Notes that all persists up to this sequence are durable. */
    void persisted(long sequence) {
        persistedSequence = sequence;
    }

    /** Sends the held messages whose persists are durable. */
    void release() {
        while (!held.isEmpty() && held.peek().sequence() <= persistedSequence) {
            send(held.poll().envelopes());
        }
    }

    /** Sends the held messages up to this sequence that depend only on term and vote, not on entries. */
    void releaseVotes(long sequence) {
        for (int left = held.size(); left > 0; left--) {
            Held next = held.poll();
            boolean isDurable = next.sequence() <= sequence;
            List<Envelope> rest = next.envelopes().stream()
                    .filter(envelope -> !isDurable || awaitsEntries(envelope))
                    .toList();
            if (isDurable) {
                send(next.envelopes().stream()
                        .filter(envelope -> !awaitsEntries(envelope))
                        .toList());
            }
            if (!rest.isEmpty()) {
                held.add(new Held(next.sequence(), rest));
            }
        }
    }

    /** A leader's entries and snapshots are held only for its own first entry, see {@link PersistQueue}. */
    private static boolean awaitsEntries(Envelope envelope) {
        Message message = envelope.message();
        return message.vouchesForEntries() || message instanceof AppendRequest || message instanceof InstallSnapshot;
    }

    /** Drops all held messages. */
    void discard() {
        held.clear();
    }
}
