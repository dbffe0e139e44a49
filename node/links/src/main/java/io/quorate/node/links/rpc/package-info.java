/* SPDX-License-Identifier: Apache-2.0 */
/** How do links plug into a server? Read {@link io.quorate.node.links.rpc.LinksPlugin}. */
@NullMarked
package io.quorate.node.links.rpc;

import org.jspecify.annotations.NullMarked;
