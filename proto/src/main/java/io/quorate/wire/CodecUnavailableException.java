/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.wire;

/** Thrown when the library of a codec cannot be loaded. The batch is not at fault. The message names the cure. */
public final class CodecUnavailableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CodecUnavailableException(String message, Throwable cause) {
        super(message, cause);
    }
}
