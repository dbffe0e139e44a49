/* SPDX-License-Identifier: Apache-2.0 */
/** How does a batch leave a protobuf message without a copy? Start with {@link io.quorate.wire.bytes.SharedBytes}. */
@NullMarked
package io.quorate.wire.bytes;

import org.jspecify.annotations.NullMarked;
