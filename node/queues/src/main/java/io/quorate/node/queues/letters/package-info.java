/* SPDX-License-Identifier: Apache-2.0 */
/** How does a dead record of a queue become a dead letter? Start at {@link io.quorate.node.queues.letters.DeadLetterSender}. */
@NullMarked
package io.quorate.node.queues.letters;

import org.jspecify.annotations.NullMarked;
