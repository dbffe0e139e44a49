/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do the batches of many partitions travel to one node?
 *
 * <p>Read {@link io.quorate.client.internal.session.AppendSession} first, then
 * {@link io.quorate.client.internal.session.AppendSessions} and {@link io.quorate.client.internal.session.SharedStream}.
 */
@NullMarked
package io.quorate.client.internal.session;

import org.jspecify.annotations.NullMarked;
