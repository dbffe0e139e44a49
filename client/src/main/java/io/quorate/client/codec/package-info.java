/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do an application's objects become records, and records objects?
 *
 * <p>A {@link io.quorate.client.codec.Codec} converts a key or a value, and a {@link io.quorate.client.codec.RecordCodec}
 * a whole record. The guide is docs/guides/java-client.md.
 */
@NullMarked
package io.quorate.client.codec;

import org.jspecify.annotations.NullMarked;
