/* SPDX-License-Identifier: Apache-2.0 */
/** Which rights do the calls of links need? Read {@link io.quorate.node.links.api.LinkActions}. */
@NullMarked
package io.quorate.node.links.api;

import org.jspecify.annotations.NullMarked;
