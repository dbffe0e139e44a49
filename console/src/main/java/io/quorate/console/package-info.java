/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the manual become pages of the console?
 *
 * <p>The build runs {@link io.quorate.console.ManualPages}. The jar has only its output.
 */
@NullMarked
package io.quorate.console;

import org.jspecify.annotations.NullMarked;
