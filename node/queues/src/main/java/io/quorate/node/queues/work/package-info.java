/* SPDX-License-Identifier: Apache-2.0 */
/** How does a worker at any node get records from the leaders, and settle them? Start at {@link io.quorate.node.queues.work.ReceiveCall}. */
@NullMarked
package io.quorate.node.queues.work;

import org.jspecify.annotations.NullMarked;
