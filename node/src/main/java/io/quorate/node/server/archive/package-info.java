/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How does a process open the archive?
 *
 * <p>Start at {@link io.quorate.node.server.archive.Buckets}.
 */
@NullMarked
package io.quorate.node.server.archive;

import org.jspecify.annotations.NullMarked;
