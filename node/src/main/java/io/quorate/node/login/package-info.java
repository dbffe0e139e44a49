/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Which user has made a call?
 *
 * <p>Read {@link io.quorate.node.login.Authenticator} first. It turns the credentials and the
 * {@link io.quorate.node.login.Origin} of a call into an {@link io.quorate.node.login.Identity}. {@code Passwords}
 * makes right passwords cheap and guessing slow.
 */
@NullMarked
package io.quorate.node.login;

import org.jspecify.annotations.NullMarked;
