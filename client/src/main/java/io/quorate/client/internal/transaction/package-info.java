/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the client run a transaction?
 *
 * <p>Start with {@link io.quorate.client.internal.transaction.TransactionRunner}.
 */
@NullMarked
package io.quorate.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
