/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.GroupSnapshot;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects what the driver must do for a member, until the next {@link Outputs}. */
final class Outbox {
    private List<Envelope> sendNow = List.of();
    private List<Envelope> sendAfterPersist = List.of();
    private List<EntryLoad> loads = List.of();
    private List<SnapshotLoad> snapshotLoads = List.of();
    /** A durable snapshot that the state machine must be replaced with. */
    private Optional<GroupSnapshot> restore = Optional.empty();

    private List<ReadOutcome> reads = List.of();
    private List<RaftEvent> events = List.of();

    /** Sends a message at once. It must not depend on anything that is not durable. */
    void sendNow(NodeId to, Message message) {
        sendNow = with(sendNow, new Envelope(to, message));
    }

    /** Sends a message when everything that is pending or in flight at the end of this turn is durable. */
    void sendAfterPersist(NodeId to, Message message) {
        sendAfterPersist = with(sendAfterPersist, new Envelope(to, message));
    }

    void load(EntryLoad load) {
        loads = with(loads, load);
    }

    void loadSnapshot(SnapshotLoad load) {
        snapshotLoads = with(snapshotLoads, load);
    }

    void restore(GroupSnapshot snapshot) {
        restore = Optional.of(snapshot);
    }

    /** A newer snapshot replaces the log, so the older one must not be restored any more. */
    void withdrawRestore() {
        restore = Optional.empty();
    }

    void read(ReadOutcome read) {
        reads = with(reads, read);
    }

    void event(RaftEvent event) {
        events = with(events, event);
    }

    boolean isEmpty() {
        return sendNow.isEmpty()
                && sendAfterPersist.isEmpty()
                && loads.isEmpty()
                && snapshotLoads.isEmpty()
                && restore.isEmpty()
                && reads.isEmpty()
                && events.isEmpty();
    }

    /** Returns everything that was collected and starts again with nothing. */
    Outputs take(Persist persist, long commitIndex) {
        Outputs outputs = new Outputs(
                persist, sendNow, sendAfterPersist, loads, snapshotLoads, restore, commitIndex, reads, events);
        sendNow = List.of();
        sendAfterPersist = List.of();
        loads = List.of();
        snapshotLoads = List.of();
        restore = Optional.empty();
        reads = List.of();
        events = List.of();
        return outputs;
    }

    /** Most turns add two items at most. Those stay in an immutable list, which {@link Outputs} need not copy. */
    private static <T> List<T> with(List<T> items, T item) {
        if (items.size() < 2) {
            return items.isEmpty() ? List.of(item) : List.of(items.get(0), item);
        }
        List<T> more = items.size() == 2 ? new ArrayList<>(items) : items;
        more.add(item);
        return more;
    }
}
