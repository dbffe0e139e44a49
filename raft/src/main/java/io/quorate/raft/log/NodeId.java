/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.raft.log;

/**
 * The id of a node of the cluster. On disk, 0 stands for "no node"; a {@code NodeId} is never 0.
 *
 * @param value 1 or more
 */
public record NodeId(int value) implements Comparable<NodeId> {
    public NodeId {
        if (value <= 0) {
            throw new IllegalArgumentException("a node id is positive, was " + value);
        }
    }

    /** Written out, because every message compares ids, and the generated method is slow until it is fully compiled. */
    @Override
    public boolean equals(Object other) {
        return other instanceof NodeId that && value == that.value;
    }

    @Override
    public int hashCode() {
        return value;
    }

    @Override
    public int compareTo(NodeId other) {
        return Integer.compare(value, other.value);
    }

    @Override
    public String toString() {
        return "n" + value;
    }
}
