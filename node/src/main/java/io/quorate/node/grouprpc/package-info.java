/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How do clients reach consumer groups over gRPC? Read {@link io.quorate.node.grouprpc.GroupGrpcService}, then
 * {@link io.quorate.node.grouprpc.JoinCall}.
 */
@NullMarked
package io.quorate.node.grouprpc;

import org.jspecify.annotations.NullMarked;
