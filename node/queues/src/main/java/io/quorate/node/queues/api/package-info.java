/* SPDX-License-Identifier: Apache-2.0 */
/** What may a protocol ask of queues? Start at {@link io.quorate.node.queues.api.QueueApi}. */
@NullMarked
package io.quorate.node.queues.api;

import org.jspecify.annotations.NullMarked;
