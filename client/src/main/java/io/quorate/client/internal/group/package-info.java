/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a client take part in a consumer group?
 *
 * <p>{@link io.quorate.client.internal.group.Coordinators} finds the node to ask. For members, read
 * {@link io.quorate.client.internal.group.Lease} first, then {@link io.quorate.client.internal.group.JoinStream},
 * {@link io.quorate.client.internal.group.Membership} and {@link io.quorate.client.internal.group.GroupAssigner}.
 */
@NullMarked
package io.quorate.client.internal.group;

import org.jspecify.annotations.NullMarked;
