/* SPDX-License-Identifier: Apache-2.0 */
/** How do the users and rules of a standby follow its source? Read {@link io.quorate.node.links.standby.Standby}. */
@NullMarked
package io.quorate.node.links.standby;

import org.jspecify.annotations.NullMarked;
