/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Who learns that a record has failed, if its sender does not look?
 *
 * <p>A producer keeps such failures in its {@link io.quorate.client.internal.sends.Failures}, until the application takes
 * them from a {@link io.quorate.client.internal.sends.SendFuture}. Consumers and workers wait for the {@link
 * io.quorate.client.internal.sends.Sends} of their handlers.
 */
@NullMarked
package io.quorate.client.internal.sends;

import org.jspecify.annotations.NullMarked;
