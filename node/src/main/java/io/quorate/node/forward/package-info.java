/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a request get to the leader from any node?
 *
 * <p>Read {@link io.quorate.node.forward.Forwarder} first. {@code ForwardableCall} waits for the local answer, and
 * {@code Hop} asks the leader. {@link io.quorate.node.forward.Addressee} admits the request at the leader's peer port.
 * {@code ForwardBudget} limits the memory.
 */
@NullMarked
package io.quorate.node.forward;

import org.jspecify.annotations.NullMarked;
