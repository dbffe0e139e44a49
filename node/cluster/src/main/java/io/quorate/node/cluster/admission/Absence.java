/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.admission;

import io.quorate.node.api.DirectoryAdvice;
import java.util.List;

/** The reason why a node is not admitted. */
public enum Absence {
    /** A founder asks for its first admission, and no other disk of it is known. */
    NEW,
    /** The node asks for admission with an empty disk, and is no new founder. */
    EMPTY_DISK,
    COPY,
    OUTDATED,
    STRANGER,
    /** A recovery has declared the node gone. This is the only reason that is known while the node is not heard. */
    GONE;

    /**
     * Returns a message with the problem and its cure; empty if the node's state in the cluster already explains it.
     *
     * @param onlyCopies the partitions that have no replica on another node
     * @param isLeaving whether the node is being removed. That state does not show that its disk is lost
     */
    public String trouble(int node, List<String> onlyCopies, boolean isLeaving) {
        if ((this == EMPTY_DISK || this == GONE) && isLeaving && onlyCopies.isEmpty()) {
            return "node " + node + (this == GONE ? " was declared gone" : " has lost its disk")
                    + ", and its replicas are missing until its removal has replaced them";
        }
        String anew = DirectoryAdvice.startAnew(node, DirectoryAdvice.ITS_DIRECTORY);
        String atStake = DirectoryAdvice.onlyCopies(node, onlyCopies);
        return switch (this) {
            case NEW -> "node " + node + " is new, and waits until enough of its peers have answered it";
            case EMPTY_DISK ->
                onlyCopies.isEmpty()
                        ? ""
                        : "node " + node + " has lost its disk: " + DirectoryAdvice.afterLostDisk(node)
                                + DirectoryAdvice.onlyCopiesOfAsker(node, onlyCopies);
            case COPY ->
                "node " + node + " has a copy of its data directory and is not admitted until the copy is known to be"
                        + " the newest";
            case OUTDATED ->
                "node " + node + " has an older state of its data directory than its peers saw, perhaps from a backup: "
                        + anew + atStake;
            case STRANGER ->
                "node " + node + " has an unknown data directory, perhaps from an earlier cluster: put its own"
                        + " directory back, or " + anew + atStake;
            case GONE ->
                "node " + node + " was declared gone in a recovery, and does not come back by itself: "
                        + DirectoryAdvice.afterDeclaredGone(node);
        };
    }
}
