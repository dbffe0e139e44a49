/* SPDX-License-Identifier: Apache-2.0 */

/**
 * What does a session token say?
 *
 * <p>Read {@link io.quorate.wire.session.SessionToken} for its meaning, then {@code TokenText} for its text.
 */
@NullMarked
package io.quorate.wire.session;

import org.jspecify.annotations.NullMarked;
