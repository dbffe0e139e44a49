/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a worker take jobs, keep their locks and settle them?
 *
 * <p>Start with {@code WorkerRun}.
 */
@NullMarked
package io.quorate.client.internal.queue;

import org.jspecify.annotations.NullMarked;
