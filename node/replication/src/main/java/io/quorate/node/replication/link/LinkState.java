/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.link;

/**
 * The state of a link in the log of a partition that it copies.
 *
 * @param number names the attachment of the topic to its link, and rises with each; 0 if there has been none
 * @param sourceTopicId the id of the topic at the source; empty if the source has no ids
 * @param sourceEpoch the source's leader epoch at the end of the copy; {@link #NO_EPOCH} if that is not known
 * @param recordsEnd the offset after the last copied record; 0 if there is none
 * @param missedOffsets how many offsets the source has deleted after the copy had begun, and before it reached them
 * @param halt why the copy cannot go on; empty if it can
 * @param isReleased whether producers may append again
 */
public record LinkState(
        long number,
        String sourceTopicId,
        int sourceEpoch,
        long recordsEnd,
        long missedOffsets,
        String halt,
        boolean isReleased) {
    public static final int NO_EPOCH = -1;

    /** The state of a partition that has never been linked. */
    public static final LinkState NONE = new LinkState(0, "", NO_EPOCH, 0, 0, "", false);

    /** Whether only the link appends. */
    public boolean isFollowing() {
        return number > 0 && !isReleased;
    }
}
