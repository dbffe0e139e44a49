/* SPDX-License-Identifier: Apache-2.0 */

/** How does an operator recover from a lost majority? Start at {@link io.quorate.cli.recover.RecoverVerb}. */
@NullMarked
package io.quorate.cli.recover;

import org.jspecify.annotations.NullMarked;
