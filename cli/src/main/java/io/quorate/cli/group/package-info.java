/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How are consumer groups shown and changed?
 *
 * <p>Read {@link io.quorate.cli.group.GroupVerb} first, which lists the verbs.
 */
@NullMarked
package io.quorate.cli.group;

import org.jspecify.annotations.NullMarked;
