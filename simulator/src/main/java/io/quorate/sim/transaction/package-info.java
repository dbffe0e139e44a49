/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Do transactions keep their promises? {@code TransactionOracle} and {@code SentTransaction} judge what these clients do.
 *
 * <p>Read the classes in this order:
 *
 * <ol>
 *   <li>{@code TransactionClients}: draws the settings, and starts and stops the actors
 *   <li>{@code TransactionWriter} and {@code CommittedRead}: the actors
 *   <li>{@code TransactionalProducer}: the client's side of both protocols
 *   <li>{@code Line}, {@code Appends} and {@code Mishaps}: requests that come late or twice
 *   <li>{@code Copiers}, {@code Copier} and {@code Member}: a consumer group that commits its offsets in transactions
 * </ol>
 */
@NullMarked
package io.quorate.sim.transaction;

import org.jspecify.annotations.NullMarked;
