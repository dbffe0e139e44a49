/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What must a consumer and the handler that stores its checkpoints know of each other?
 *
 * <p>The application's own code stands between the two. {@link io.quorate.client.internal.checkpoint.Overtaking} gets
 * past it on the way in, and {@link io.quorate.client.internal.checkpoint.CheckpointException} on the way out.
 */
@NullMarked
package io.quorate.client.internal.checkpoint;

import org.jspecify.annotations.NullMarked;
