/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a tool call one node with the generated gRPC stubs?
 *
 * <p>See {@link io.quorate.client.grpc.DirectChannels}. No other public package of the client shows types of gRPC.
 */
@NullMarked
package io.quorate.client.grpc;

import org.jspecify.annotations.NullMarked;
