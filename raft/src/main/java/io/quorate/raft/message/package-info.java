/* SPDX-License-Identifier: Apache-2.0 */

/**
 * What do the members of a group tell each other? {@link io.quorate.raft.message.Message} lists all kinds of messages;
 * {@code docs/internals/protocol.md} says what must be on disk before each of them is sent.
 */
@NullMarked
package io.quorate.raft.message;

import org.jspecify.annotations.NullMarked;
