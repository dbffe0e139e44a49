/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Where is native code unpacked?
 *
 * <p>{@link io.quorate.wire.jni.NativeLibrary} decides that for the codecs, and for the sockets and TLS of a node.
 */
@NullMarked
package io.quorate.wire.jni;

import org.jspecify.annotations.NullMarked;
