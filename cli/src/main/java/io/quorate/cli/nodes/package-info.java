/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How are nodes added, restarted, replaced and removed?
 *
 * <p>Read {@link io.quorate.cli.nodes.NodeVerb} first, which lists the verbs, and
 * {@link io.quorate.cli.nodes.RollingRestart} for the steps of a restart.
 */
@NullMarked
package io.quorate.cli.nodes;

import org.jspecify.annotations.NullMarked;
