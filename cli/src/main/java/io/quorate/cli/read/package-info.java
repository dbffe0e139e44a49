/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How are records read and printed?
 *
 * <p>Read {@link io.quorate.cli.read.AbstractReadVerb} first, then {@link io.quorate.cli.read.RecordPrinter}.
 */
@NullMarked
package io.quorate.cli.read;

import org.jspecify.annotations.NullMarked;
