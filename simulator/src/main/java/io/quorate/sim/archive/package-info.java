/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does the archive keep its promises? All checks compare the bucket with the entries that replicas have applied.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code AppliedEntries} and {@code TrueLog}: the truth
 *   <li>{@code ArchiveChecker} and {@code RestoreAttempts}: when the bucket is checked, and for which times
 *   <li>{@code ManifestChecker} and {@code ObjectChecker}: the rules for writing and deleting
 *   <li>{@code PointChecker}, {@code RestoreChecker} and {@code WholeTransactions}: the rules for a restore
 *   <li>{@code Gaps} and {@code RotEffects}: the causes for which a restore may fail
 *   <li>{@code DamageChecker}: the damage that a status may name
 *   <li>{@code ArchivedRun}: the faults of the bucket, and the end of a run
 * </ol>
 */
@NullMarked
package io.quorate.sim.archive;

import org.jspecify.annotations.NullMarked;
