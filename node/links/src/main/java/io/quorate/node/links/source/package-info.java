/* SPDX-License-Identifier: Apache-2.0 */
/** How does a node reach the cluster that a link copies? Read {@link io.quorate.node.links.source.SourceCalls}. */
@NullMarked
package io.quorate.node.links.source;

import org.jspecify.annotations.NullMarked;
