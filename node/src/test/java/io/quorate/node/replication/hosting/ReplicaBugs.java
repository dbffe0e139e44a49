/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.hosting;

/** Lets the tests of whole nodes fail a replica, which only this package can reach. */
public final class ReplicaBugs {
    private ReplicaBugs() {}

    /** Throws in a step of the replica, which must be open. */
    public static void provoke(LocalReplicas replicas, long groupId) {
        replicas.replica(groupId).orElseThrow().run(() -> {
            throw new IllegalStateException("a bug");
        });
    }
}
