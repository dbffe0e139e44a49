/* SPDX-License-Identifier: Apache-2.0 */
/** What does the registry know of links? Read {@link io.quorate.node.cluster.link.LinkTable}. */
@NullMarked
package io.quorate.node.cluster.link;

import org.jspecify.annotations.NullMarked;
