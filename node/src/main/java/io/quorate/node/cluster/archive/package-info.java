/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Until when is the whole cluster archived?
 *
 * <p>Read {@link io.quorate.node.cluster.archive.ClusterArchive} first. The registry's leader asks all leaders in
 * {@code Rounds}, and writes the result as a {@link io.quorate.node.cluster.archive.Receipt}.
 */
@NullMarked
package io.quorate.node.cluster.archive;

import org.jspecify.annotations.NullMarked;
