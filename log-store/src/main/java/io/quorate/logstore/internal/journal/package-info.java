/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does one flush serve all logs of a node?
 *
 * <p>Read {@link io.quorate.logstore.internal.journal.JournaledLog} first, then
 * {@link io.quorate.logstore.internal.journal.Rounds} and {@code Settler}. {@code Sectors} and {@code LogUpdate} have
 * the bytes, and {@code RoundReader} has the rules of recovery.
 */
@NullMarked
package io.quorate.logstore.internal.journal;

import org.jspecify.annotations.NullMarked;
