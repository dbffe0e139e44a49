/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does a transaction commit, and how do its partitions learn that?
 *
 * <p>Read {@link io.quorate.node.cluster.transaction.TransactionRules} first, and then {@link
 * io.quorate.node.cluster.transaction.TransactionCoordinator}. The partitions' side is in {@code
 * io.quorate.node.replication.transaction}.
 */
@NullMarked
package io.quorate.node.cluster.transaction;

import org.jspecify.annotations.NullMarked;
