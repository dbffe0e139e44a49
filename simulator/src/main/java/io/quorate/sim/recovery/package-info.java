/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Does a cluster that has lost its majority keep what the plan of its recovery promises? Read {@code RecoveryRun}, and
 * then {@code PartitionClients}.
 */
@NullMarked
package io.quorate.sim.recovery;

import org.jspecify.annotations.NullMarked;
