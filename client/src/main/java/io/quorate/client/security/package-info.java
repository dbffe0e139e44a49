/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an application manage users, tokens, rights and quotas?
 *
 * <p>Start with {@link io.quorate.client.security.SecurityAdmin}.
 */
@NullMarked
package io.quorate.client.security;

import org.jspecify.annotations.NullMarked;
