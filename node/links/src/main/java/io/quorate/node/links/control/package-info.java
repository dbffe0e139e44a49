/* SPDX-License-Identifier: Apache-2.0 */
/** What does the registry's leader do for a link? Read {@link io.quorate.node.links.control.Rounds} and {@link
 * io.quorate.node.links.control.Promotion}. */
@NullMarked
package io.quorate.node.links.control;

import org.jspecify.annotations.NullMarked;
