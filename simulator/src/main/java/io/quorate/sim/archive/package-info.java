/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does the archive keep its promises? All checks compare the bucket with the entries that replicas have applied.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code AppliedEntries} and {@code TrueLog}: the truth
 *   <li>{@code ArchiveChecker}: when the bucket is checked
 *   <li>{@code ManifestChecker}, {@code RestoreChecker} and {@code WholeTransactions}: the rules
 *   <li>{@code Gaps}: the times that a restore may refuse
 *   <li>{@code ArchivedRun}: the faults of the bucket, and the end of a run
 * </ol>
 */
@NullMarked
package io.quorate.sim.archive;

import org.jspecify.annotations.NullMarked;
