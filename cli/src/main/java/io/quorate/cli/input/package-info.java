/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a text, CSV or JSON file become records?
 *
 * <p>Read {@link io.quorate.cli.input.InputOptions} first, then {@link io.quorate.cli.input.TextInput}.
 */
@NullMarked
package io.quorate.cli.input;

import org.jspecify.annotations.NullMarked;
