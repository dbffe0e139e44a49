/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads that wait until their leader knows that it still led when they arrived. It knows that when a majority has
 * answered a heartbeat that was sent later (thesis §6.4). One round of heartbeats serves all reads that have gathered
 * meanwhile.
 *
 * <pre>
 *   collecting --a round leaves--> in the round --round confirmed, and an entry of the own term committed--> granted
 * </pre>
 *
 * <p>The index of a read is the commit index at the moment when its round was sent, but at least the first entry of
 * this leadership. Before that entry is committed, a leader does not know everything that earlier leaders have
 * committed (paper §8). Belongs to one leadership.
 */
final class ReadRounds {
    /**
     * The most reads of followers that may wait at a time; further ones are refused. Each may stand for many clients.
     */
    static final int MAX_REMOTE = 256;

    /** @param follower that asks; empty if this member's driver does */
    record Read(Optional<NodeId> follower, long id) {}

    /** @param index the state machine must have applied before it serves the read */
    record Granted(Read read, long index) {}

    /** Reads that share a round of heartbeats. */
    private record Batch(long round, long index, List<Read> reads) {}

    private final long startIndex;
    /** Reads whose round was sent, oldest first. */
    private final ArrayDeque<Batch> inRounds = new ArrayDeque<>(0);
    /** Reads that wait for the next round. All leaders without reads share one empty list. */
    private List<Read> collecting = List.of();
    /** How many of all these reads are from followers. */
    private int remote;

    /** @param startIndex index of the first entry of this leadership */
    ReadRounds(long startIndex) {
        this.startIndex = startIndex;
    }

    void addLocal(long requestId) {
        collect(new Read(Optional.empty(), requestId));
    }

    /** False if too many wait already. */
    boolean addRemote(NodeId follower, long readId) {
        if (remote == MAX_REMOTE) {
            return false;
        }
        remote++;
        collect(new Read(Optional.of(follower), readId));
        return true;
    }

    private void collect(Read read) {
        if (collecting.isEmpty()) {
            collecting = new ArrayList<>();
        }
        collecting.add(read);
    }

    boolean isEmpty() {
        return collecting.isEmpty() && inRounds.isEmpty();
    }

    /** Whether a round must begin for reads that wait. While one is under way, reads gather for the next one. */
    boolean wantRound() {
        return !collecting.isEmpty() && inRounds.isEmpty();
    }

    /** A round of heartbeats is sent. It serves all reads that have arrived before. */
    void roundStarts(long round, long commitIndex) {
        if (!collecting.isEmpty()) {
            inRounds.addLast(new Batch(round, Math.max(commitIndex, startIndex), collecting));
            collecting = List.of();
        }
    }

    /** Removes and returns the reads that are confirmed, each with its index. */
    @SuppressWarnings("MixedMutabilityReturnType")
    List<Granted> granted(long confirmedRound, long commitIndex) {
        if (inRounds.isEmpty() || commitIndex < startIndex) {
            return List.of();
        }
        List<Granted> granted = new ArrayList<>();
        while (!inRounds.isEmpty() && inRounds.peekFirst().round() <= confirmedRound) {
            Batch batch = inRounds.removeFirst();
            for (Read read : batch.reads()) {
                granted.add(new Granted(read, batch.index()));
                if (read.follower().isPresent()) {
                    remote--;
                }
            }
        }
        return granted;
    }

    /** The request ids of all waiting reads of this member's driver. */
    List<Long> local() {
        List<Long> ids = new ArrayList<>();
        inRounds.forEach(batch -> addLocal(batch.reads(), ids));
        addLocal(collecting, ids);
        return ids;
    }

    private static void addLocal(List<Read> reads, List<Long> ids) {
        for (Read read : reads) {
            if (read.follower().isEmpty()) {
                ids.add(read.id());
            }
        }
    }
}
