/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Which transactions are open, and how does an operator end one?
 *
 * <p>Start with {@link io.quorate.cli.transaction.TransactionVerb}.
 */
@NullMarked
package io.quorate.cli.transaction;

import org.jspecify.annotations.NullMarked;
