/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How is an open log appended to, cut, trimmed and read?
 *
 * <p>Read {@link io.quorate.logstore.internal.log.SegmentedLog} first, then
 * {@link io.quorate.logstore.internal.log.SharedSegments}, {@link io.quorate.logstore.internal.log.EntryReader},
 * {@link io.quorate.logstore.internal.log.SegmentFiles} and
 * {@link io.quorate.logstore.internal.log.KnownDamage}.
 */
@NullMarked
package io.quorate.logstore.internal.log;

import org.jspecify.annotations.NullMarked;
