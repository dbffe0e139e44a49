/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a command get a token that expires soon, and the next one?
 *
 * <p>{@link io.quorate.cli.token.RenewedToken} asks a {@link io.quorate.cli.token.TokenCommand} or a
 * {@link io.quorate.cli.token.SavedLogin} in time.
 */
@NullMarked
package io.quorate.cli.token;

import org.jspecify.annotations.NullMarked;
