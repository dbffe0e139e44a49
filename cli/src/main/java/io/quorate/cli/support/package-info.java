/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What does a maintainer need to know about a cluster?
 *
 * <p>Read {@link io.quorate.cli.support.BundleVerb} first. The file's format is in {@link io.quorate.cli.bundle}.
 */
@NullMarked
package io.quorate.cli.support;

import org.jspecify.annotations.NullMarked;
