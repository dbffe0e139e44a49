/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.link;

/**
 * The committed state of a linked partition, as its leader has applied it.
 *
 * @param generation that of the leader
 */
public record LinkProgress(LinkState state, long startOffset, long nextOffset, long generation) {}
