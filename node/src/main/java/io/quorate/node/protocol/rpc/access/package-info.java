/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a gRPC call pass the door?
 *
 * <p>Read {@code MethodRules} first: it names the action of each method.
 * {@link io.quorate.node.protocol.rpc.access.AccessGuard} reads the headers, and puts a {@code GuardedCall} in front of
 * each call.
 */
@NullMarked
package io.quorate.node.protocol.rpc.access;

import org.jspecify.annotations.NullMarked;
