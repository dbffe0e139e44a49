/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.seam;

import java.util.List;

/**
 * One history of a cluster. A recovery from a lost majority, or a restore of all nodes, goes back to an earlier state
 * and so begins the next life. Nodes of different lives must not work together: their logs contradict each other.
 *
 * @param id the same on all nodes of the life
 * @param sinceMillis when the operator began it; later than that of the life before
 * @param generation no replica starts in a lower generation, so that readers can tell the new records from lost ones
 * @param groupId no new partition gets a lower group id, because lost partitions may have had those
 * @param formerDisks the ids of the disks that the cluster had before, the latest last
 * @param tentative whether the directory was adopted, and no majority is known to share this life yet
 */
public record Life(
        long id, long sinceMillis, long generation, long groupId, List<Long> formerDisks, boolean tentative) {
    /** The life with which every cluster is founded. */
    public static final Life FIRST = new Life(0, 0, 0, 0, List.of(), false);

    public static final int MAX_FORMER_DISKS = 256;

    /** The disk id of a member that a restore has named. The first empty disk of that node is admitted in its place. */
    public static final long AWAITED_DISK = 0x4157414954454421L;

    public Life {
        List<Long> distinct = formerDisks.stream().distinct().toList();
        formerDisks = distinct.subList(Math.max(0, distinct.size() - MAX_FORMER_DISKS), distinct.size());
    }

    /** Whether a node of the other life must stop. A node of an unrelated cluster with the same id need not. */
    public boolean supersedes(Life other, long itsDiskId) {
        return id != other.id && !tentative && sinceMillis > other.sinceMillis && formerDisks.contains(itsDiskId);
    }

    /** Whether the recovery that began this life has declared a member gone. It gives those its own id as that of their disks. */
    public boolean hasDeclaredGone(long itsDiskId) {
        return id != FIRST.id && itsDiskId == id;
    }

    /** The same life, after a break that needs no new id. */
    public Life from(long nowMillis, long lowestGeneration, long lowestGroupId) {
        return new Life(id, Math.max(nowMillis, sinceMillis), lowestGeneration, lowestGroupId, formerDisks, tentative);
    }

    public Life established() {
        return new Life(id, sinceMillis, generation, groupId, formerDisks, false);
    }
}
