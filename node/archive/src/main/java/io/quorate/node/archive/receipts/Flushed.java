/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.receipts;

import io.quorate.internal.v1.ArchivedEnd;
import java.util.List;

/**
 * The result of archiving some groups between two receipts.
 *
 * @param isWhole whether all groups have finished in time
 * @param ends of those that have. A list of the bucket cannot show that their last packs are missing
 */
public record Flushed(boolean isWhole, List<ArchivedEnd> ends) {
    public static final Flushed NOTHING = new Flushed(false, List.of());
}
