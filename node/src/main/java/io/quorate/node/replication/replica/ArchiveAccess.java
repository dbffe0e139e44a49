/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.replica;

import io.quorate.node.replication.bucket.ArchiveSetup;

/** The archive, as the replicas of a node use it. */
public record ArchiveAccess(ArchiveSetup setup, SegmentUpkeep.Archived archived) {}
