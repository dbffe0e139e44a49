/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft;

import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import io.quorate.raft.quorum.Majority;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The members of a group, and which of them vote. The lists are sorted, so that every run iterates in the same order.
 *
 * <pre>
 *   simple   voters                    a majority of them decides
 *   joint    voters and outgoing       a majority of each decides (paper §6), while the outgoing ones are replaced
 * </pre>
 *
 * @param voters   at least one, without duplicates
 * @param outgoing the former voters of a joint membership; empty for a simple one
 * @param learners receive the log but do not vote; never voters of either kind
 * @param version  0 or more; number of the request that led to this membership. A group refuses requests with a version
 *                 below its own, so that a late request cannot undo a newer one
 */
public record Membership(List<NodeId> voters, List<NodeId> outgoing, List<NodeId> learners, int version) {
    /** Limit for voters, outgoing voters and learners, each. It bounds the memory that decoding takes. */
    public static final int MAX_NODES = 256;

    public Membership {
        voters = voters.stream().sorted().distinct().toList();
        outgoing = outgoing.stream().sorted().distinct().toList();
        learners = learners.stream().sorted().distinct().toList();
        if (version < 0) {
            throw new IllegalArgumentException("version " + version);
        }
        if (voters.isEmpty()) {
            throw new IllegalArgumentException("a group needs a voter");
        }
        if (Math.max(voters.size(), Math.max(outgoing.size(), learners.size())) > MAX_NODES) {
            throw new IllegalArgumentException("more than " + MAX_NODES + " nodes of a kind");
        }
        for (NodeId learner : learners) {
            if (voters.contains(learner) || outgoing.contains(learner)) {
                throw new IllegalArgumentException(learner + " cannot be a learner and a voter");
            }
        }
    }

    /** With version 0. */
    public Membership(List<NodeId> voters, List<NodeId> outgoing, List<NodeId> learners) {
        this(voters, outgoing, learners, 0);
    }

    /** Voters only, with version 0. */
    public Membership(List<NodeId> voters) {
        this(voters, 0);
    }

    /** Voters only. */
    public Membership(List<NodeId> voters, int version) {
        this(voters, List.of(), List.of(), version);
    }

    public boolean isJoint() {
        return !outgoing.isEmpty();
    }

    public boolean isVoter(NodeId node) {
        return voters.contains(node) || outgoing.contains(node);
    }

    public boolean isMember(NodeId node) {
        return isVoter(node) || learners.contains(node);
    }

    /** Whether this node is the only voter, so that it decides alone. */
    public boolean isOnlyVoter(NodeId node) {
        return !isJoint() && voters.size() == 1 && voters.contains(node);
    }

    /** All members but this one, by id. */
    public List<NodeId> others(NodeId self) {
        TreeSet<NodeId> others = new TreeSet<>(voters);
        others.addAll(outgoing);
        others.addAll(learners);
        others.remove(self);
        return List.copyOf(others);
    }

    /** The size of a majority of {@link #voters}. A joint membership also needs a majority of {@link #outgoing}. */
    public int quorum() {
        return Majority.of(voters.size());
    }

    /** The sets of voters that must each have a majority: one, or two if the membership is joint. */
    public List<List<NodeId>> electorates() {
        return isJoint() ? List.of(voters, outgoing) : List.of(voters);
    }

    /** The highest value that a quorum has reached.
     *
     * @param reached the value that a voter has reached
     */
    public long agreed(ToLongFunction<NodeId> reached) {
        long agreed = agreedAmong(voters, reached);
        return isJoint() ? Math.min(agreed, agreedAmong(outgoing, reached)) : agreed;
    }

    private static long agreedAmong(List<NodeId> electorate, ToLongFunction<NodeId> reached) {
        long[] values = new long[electorate.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = reached.applyAsLong(electorate.get(i));
        }
        return Majority.agreedIndex(values);
    }

    /** Whether the voters for which {@code holds} is true are a quorum. */
    public boolean hasQuorum(Predicate<NodeId> holds) {
        return agreed(node -> holds.test(node) ? 1 : 0) == 1;
    }

    /** The simple membership that follows this joint one. */
    Membership settled() {
        return new Membership(voters, List.of(), learners, version);
    }

    /**
     * The payload of a MEMBERSHIP entry: voters, outgoing and learners, each as a count and ids of 4 bytes; then the
     * version in 4 bytes, unless it is 0. Big-endian.
     */
    public Payload encode() {
        List<List<NodeId>> lists = List.of(voters, outgoing, learners);
        int words = 3 + voters.size() + outgoing.size() + learners.size() + (version == 0 ? 0 : 1);
        ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES * words);
        for (List<NodeId> list : lists) {
            bytes.putInt(list.size());
            list.forEach(node -> bytes.putInt(node.value()));
        }
        if (version != 0) {
            bytes.putInt(version);
        }
        return Payload.wrap(bytes.array());
    }

    /** Empty if these bytes are no membership. */
    public static Optional<Membership> decode(Payload payload) {
        try {
            ByteBuffer bytes = payload.asReadOnlyBuffer();
            Membership decoded = new Membership(
                    nodes(bytes), nodes(bytes), nodes(bytes), bytes.hasRemaining() ? versionAbove0(bytes.getInt()) : 0);
            return bytes.hasRemaining() ? Optional.empty() : Optional.of(decoded);
        } catch (BufferUnderflowException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static int versionAbove0(int version) {
        if (version == 0) {
            throw new IllegalArgumentException("version 0 is not written");
        }
        return version;
    }

    private static List<NodeId> nodes(ByteBuffer bytes) {
        int count = bytes.getInt();
        if (count < 0 || count > MAX_NODES) {
            throw new IllegalArgumentException(count + " nodes");
        }
        List<NodeId> nodes = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            nodes.add(new NodeId(bytes.getInt()));
        }
        return nodes;
    }
}
