/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import org.jspecify.annotations.Nullable;

/**
 * The key or value of a record is not what the application expects. Another attempt cannot help, so a
 * {@link FailurePolicy} gives the record up without a retry. A handler may throw it too.
 */
public final class UndecodableRecordException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param cause the exception of the codec, if it has thrown one */
    public UndecodableRecordException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
