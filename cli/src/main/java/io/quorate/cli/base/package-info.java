/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What do all verbs share?
 *
 * <p>Read {@link io.quorate.cli.base.Verb} and {@link io.quorate.cli.base.ClientVerb} first, then
 * {@link io.quorate.cli.base.Bootstrap}, which finds the cluster, {@link io.quorate.cli.base.Access}, which has the
 * login, and {@link io.quorate.cli.base.CliException}. Most others parse and print single values.
 */
@NullMarked
package io.quorate.cli.base;

import org.jspecify.annotations.NullMarked;
