/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How are records appended?
 *
 * <p>Read {@link io.quorate.cli.append.AppendVerb} first, then {@link io.quorate.cli.append.LineSender}.
 */
@NullMarked
package io.quorate.cli.append;

import org.jspecify.annotations.NullMarked;
