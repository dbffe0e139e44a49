/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a user name a cluster and a login once, for all later commands?
 *
 * <p>{@link io.quorate.cli.context.ContextVerb} saves settings, and {@link io.quorate.cli.context.LoginVerb} the
 * tokens of single sign-on.
 */
@NullMarked
package io.quorate.cli.context;

import org.jspecify.annotations.NullMarked;
