/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an operator manage users, tokens, rights and quotas?
 *
 * <p>{@link io.quorate.cli.security.UserVerb}, {@link io.quorate.cli.security.TokenVerb},
 * {@link io.quorate.cli.security.AclVerb}, {@link io.quorate.cli.security.QuotaVerb} and
 * {@link io.quorate.cli.security.SecurityVerb} each hold a family of verbs. {@link io.quorate.cli.security.AdminVerb}
 * is their base.
 */
@NullMarked
package io.quorate.cli.security;

import org.jspecify.annotations.NullMarked;
