/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a command read and change a source, without any code of the link? No node uses this package.
 *
 * <p>Start with {@link io.quorate.node.links.proof.SourceReader}.
 */
@NullMarked
package io.quorate.node.links.proof;

import org.jspecify.annotations.NullMarked;
