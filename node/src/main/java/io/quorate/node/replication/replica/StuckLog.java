/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.raft.log.EntryId;

/** Remembers why a member cannot extend its log. The reason expires when the log's end moves. Event loop only. */
final class StuckLog {
    private EntryId end = EntryId.NONE;
    private String why = "";

    /** Returns true if the reason or the last entry differs from the previous call. */
    boolean note(EntryId lastEntry, String reason) {
        boolean news = !reason.equals(why) || !lastEntry.equals(end);
        end = lastEntry;
        why = reason;
        return news;
    }

    /** The reason; empty if the log is not stuck. */
    String why(EntryId lastEntry) {
        return lastEntry.equals(end) ? why : "";
    }
}
