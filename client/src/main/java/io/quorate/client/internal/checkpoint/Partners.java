/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.checkpoint;

import com.google.common.collect.MapMaker;
import java.util.List;
import java.util.Map;

/**
 * The group ids that a partition has in the clusters that a link connects with this one. An offset means the same record there, but
 * a generation does not.
 *
 * @param groupId the partition's own
 */
public record Partners(long groupId, List<Long> otherIds) {

    /**
     * A consumed record is a released Java record, and cannot get a component. But all records of a claim share one object as their
     * partition. This map compares its keys by identity, and forgets them with their last record.
     */
    private static final Map<Object, Partners> OF_RECORDS =
            new MapMaker().weakKeys().makeMap();

    /** From here on, {@link #include} knows them for the records that have this very object as their partition. */
    public void attachTo(Object partition) {
        OF_RECORDS.put(partition, this);
    }

    /** Whether a record with this partition and group id has the other group id in a linked cluster. */
    public static boolean include(Object partition, long groupId, long otherId) {
        Partners partners = OF_RECORDS.get(partition);
        return partners != null && partners.groupId == groupId && partners.otherIds.contains(otherId);
    }
}
