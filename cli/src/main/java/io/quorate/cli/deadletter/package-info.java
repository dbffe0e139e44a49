/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How are dead letters shown and sent back?
 *
 * <p>Read {@link io.quorate.cli.deadletter.DeadLettersVerb} first, which lists the verbs.
 */
@NullMarked
package io.quorate.cli.deadletter;

import org.jspecify.annotations.NullMarked;
