/* SPDX-License-Identifier: Apache-2.0 */

/** How fast are Quorate's queues beside Kafka's share groups and NATS? Begin with {@code QueueComparison}. */
@NullMarked
package io.quorate.benchmarks.queues;

import org.jspecify.annotations.NullMarked;
