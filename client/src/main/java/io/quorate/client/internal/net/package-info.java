/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a client talk to one node?
 *
 * <p>Read {@link io.quorate.client.internal.net.ClientLoop} first: "loop only" means its thread. Then
 * {@link io.quorate.client.internal.net.LoopTasks}, {@link io.quorate.client.internal.net.NodeConnection},
 * {@link io.quorate.client.internal.net.NodeChannels} and {@link io.quorate.client.internal.net.Failure}.
 * {@link io.quorate.client.internal.net.Dialer} leads to TLS and credentials.
 */
@NullMarked
package io.quorate.client.internal.net;

import org.jspecify.annotations.NullMarked;
