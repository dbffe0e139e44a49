/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How is an event-sourced service built on Quorate?
 *
 * <pre>
 * command ─► Accounts ─► topic of bookings ─┬─► Balances ─► query
 *                                           └─► Statements ─► SQL: statement and outbox ─► OutboxRelay ─► topic of notices
 *
 * topic of orders ─► TransferSaga ─┬─► commands, and then the topic of outcomes
 *                                  └─► topic of dead letters
 *
 * transfer ─► Journal ─► two partitions of a topic, in one transaction
 * </pre>
 *
 * <p>Read the classes in this order. {@link io.quorate.examples.bank.Bank} runs them together.
 */
@NullMarked
package io.quorate.examples.bank;

import org.jspecify.annotations.NullMarked;
