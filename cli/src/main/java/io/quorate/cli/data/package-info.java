/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do users name partitions, places in them, and the parts of a line?
 *
 * <p>Read {@link io.quorate.cli.data.PartitionTarget} first, then {@link io.quorate.cli.data.StartingPoint}.
 */
@NullMarked
package io.quorate.cli.data;

import org.jspecify.annotations.NullMarked;
