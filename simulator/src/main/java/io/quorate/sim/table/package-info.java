/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does a compacted topic keep its promises? The usual clients write and read it, and {@code TableOracle} judges their holes.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code CompactedTopic}: draws the settings, and starts and stops the actors
 *   <li>{@code TableReader}, {@code ValueReader} and {@code CompactionSwitch}: the actors
 *   <li>{@code BaseDisks}: the checks of the files
 * </ol>
 */
@NullMarked
package io.quorate.sim.table;

import org.jspecify.annotations.NullMarked;
