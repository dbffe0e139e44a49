/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Does a cluster keep its promises when an operator changes, restores or recovers it? Read {@code OperatorRun}, and then
 * {@code PartitionHistory}. {@code RecoveryRun} adds what can go wrong within one recovery.
 */
@NullMarked
package io.quorate.sim.recovery;

import org.jspecify.annotations.NullMarked;
