/* SPDX-License-Identifier: Apache-2.0 */
/** Which sources may the links of this node call? */
@NullMarked
package io.quorate.node.server.links;

import org.jspecify.annotations.NullMarked;
