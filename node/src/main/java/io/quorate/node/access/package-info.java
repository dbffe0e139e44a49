/* SPDX-License-Identifier: Apache-2.0 */
/**
 * May this caller make this call?
 *
 * <p>Read {@code MethodRules} first: it lists the rights that each method needs.
 * {@link io.quorate.node.access.AccessGuard} puts a {@code GuardedCall} in front of each call. Its
 * {@link io.quorate.node.access.Caller} decides, and each lane holds a {@link io.quorate.node.access.Permit}.
 * {@code StreamWatch} checks open streams again. {@code VisibleParts} removes names from answers.
 */
@NullMarked
package io.quorate.node.access;

import org.jspecify.annotations.NullMarked;
