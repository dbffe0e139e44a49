/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a user name a cluster and a login once, for all later commands?
 *
 * <p>{@link io.quorate.cli.context.ContextVerb} has all verbs.
 */
@NullMarked
package io.quorate.cli.context;

import org.jspecify.annotations.NullMarked;
