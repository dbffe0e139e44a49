/* SPDX-License-Identifier: Apache-2.0 */
/**
 * May this caller make this call?
 *
 * <p>Read {@code MethodRules} first: it lists the rights that each method needs.
 * {@link io.quorate.node.door.access.AccessGuard} puts a {@code GuardedCall} in front of each call. Its
 * {@link io.quorate.node.door.access.Caller} decides, and each lane holds a {@link io.quorate.node.door.access.Permit}.
 * {@code StreamWatch} checks open streams again. {@code VisibleParts} removes names from answers.
 */
@NullMarked
package io.quorate.node.door.access;

import org.jspecify.annotations.NullMarked;
