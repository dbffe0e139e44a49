/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Which connections and calls does a gRPC port let in?
 *
 * <p>Read {@link io.quorate.node.port.Port} first, then {@code Arrival} for the way of one connection.
 * {@code HandshakeTurns} keeps handshakes from delaying the event loop. {@code FairShares} decides which address gives
 * way at a limit, also for {@link io.quorate.node.port.OpenCalls}.
 */
@NullMarked
package io.quorate.node.port;

import org.jspecify.annotations.NullMarked;
