/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.archive;

import io.quorate.internal.v1.ArchivedEnd;
import io.quorate.node.replication.bucket.BucketShelf;

/**
 * A group that no node leads any more, and that a restore to an earlier time needs: one of a deleted topic, or of a former folder.
 * The history that a break has ended counts as such a group too.
 *
 * @param label names its owner in a sentence, unless that partition still exists
 * @param end as the last receipt with this group has it
 * @param fromMillis earlier times have expired in its folder, whatever this cluster keeps
 * @param untilMillis later times do not need it
 */
public record UnledGroup(String label, BucketShelf shelf, ArchivedEnd end, long fromMillis, long untilMillis) {}
