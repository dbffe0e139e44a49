/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.v1.LargeHoles;

/** The large holes of a partition, as a node has last named them. A lag must leave them out. */
public record KnownHoles(LargeHoles named) {
    public static final KnownHoles NONE = new KnownHoles(LargeHoles.getDefaultInstance());

    /** Counts the offsets in a range that are in none of the holes; 0 if the range is empty. */
    public long recordsBetween(long fromOffset, long toOffset) {
        long records = Math.max(0, toOffset - fromOffset);
        for (LargeHoles.Hole hole : named.getHolesList()) {
            records -= Math.max(0, Math.min(toOffset, hole.getToOffset()) - Math.max(fromOffset, hole.getFromOffset()));
        }
        return records;
    }
}
