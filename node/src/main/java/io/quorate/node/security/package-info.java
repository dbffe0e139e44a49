/* SPDX-License-Identifier: Apache-2.0 */

/**
 * Which users are there, and what may they do? Read {@link io.quorate.node.security.Security}, then
 * {@link io.quorate.node.security.AccessState} and {@link io.quorate.node.security.AccessChange}.
 */
@NullMarked
package io.quorate.node.security;

import org.jspecify.annotations.NullMarked;
