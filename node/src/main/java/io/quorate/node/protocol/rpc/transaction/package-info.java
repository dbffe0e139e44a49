/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How do clients reach the coordinators of transactions over gRPC? Read {@link
 * io.quorate.node.protocol.rpc.transaction.TransactionGrpcService}.
 */
@NullMarked
package io.quorate.node.protocol.rpc.transaction;

import org.jspecify.annotations.NullMarked;
