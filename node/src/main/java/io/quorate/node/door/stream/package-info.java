/* SPDX-License-Identifier: Apache-2.0 */
/**
 * In which order, and within which limits, does a caller append and read?
 *
 * <p>{@link io.quorate.node.door.stream.UnreadBudget} limits the responses that clients have not read.
 */
@NullMarked
package io.quorate.node.door.stream;

import org.jspecify.annotations.NullMarked;
