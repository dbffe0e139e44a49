/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How do clients reach consumer groups over gRPC? Read {@link io.quorate.node.protocol.rpc.group.GroupGrpcService},
 * then {@link io.quorate.node.protocol.rpc.group.JoinCall}.
 */
@NullMarked
package io.quorate.node.protocol.rpc.group;

import org.jspecify.annotations.NullMarked;
