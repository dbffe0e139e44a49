/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.checkpoint;

/** A checkpoint cannot be moved rightly. That is no fault of the record, so a failure policy does not give it up. */
public final class CheckpointException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public CheckpointException(String message) {
        super(message);
    }
}
