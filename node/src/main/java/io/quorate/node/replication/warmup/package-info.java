/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How is the first change of leader as fast as later ones?
 *
 * <p>Read {@link io.quorate.node.replication.warmup.LeaderChangeWarmup} first, then
 * {@link io.quorate.node.replication.warmup.WarmupLoop}.
 */
@NullMarked
package io.quorate.node.replication.warmup;

import org.jspecify.annotations.NullMarked;
