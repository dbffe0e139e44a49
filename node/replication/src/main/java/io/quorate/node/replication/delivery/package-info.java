/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a partition's leader hand the records of a queue to workers?
 *
 * <p>Read {@link io.quorate.node.replication.delivery.QueueState} first, which has the rules. {@link
 * io.quorate.node.replication.delivery.Dispatcher} serves the requests, {@link io.quorate.node.replication.delivery.Picker} finds
 * the records, and {@link io.quorate.node.replication.delivery.QueueLog} commits the changes.
 */
@NullMarked
package io.quorate.node.replication.delivery;

import org.jspecify.annotations.NullMarked;
