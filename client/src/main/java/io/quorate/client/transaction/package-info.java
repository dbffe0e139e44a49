/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an application write to many partitions at once, all or none?
 *
 * <p>Start with {@link io.quorate.client.transaction.TransactionalProducer}.
 */
@NullMarked
package io.quorate.client.transaction;

import org.jspecify.annotations.NullMarked;
