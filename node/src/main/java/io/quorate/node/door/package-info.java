/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Who may do what on this node, and how much of it?
 */
@NullMarked
package io.quorate.node.door;

import org.jspecify.annotations.NullMarked;
