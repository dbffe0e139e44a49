/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does a closed cluster keep its promises about rights, quotas and the audit log?
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code ClosedCluster}: starts and stops the actors
 *   <li>{@code Administrator}, {@code UserWriter} and {@code UserReader}: the actors
 *   <li>{@code RightsChecker}, {@code QuotaChecker} and {@code AuditChecker}: the checkers
 * </ol>
 */
@NullMarked
package io.quorate.sim.user;

import org.jspecify.annotations.NullMarked;
