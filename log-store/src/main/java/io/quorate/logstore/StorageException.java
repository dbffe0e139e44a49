/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static java.util.Objects.requireNonNull;

import io.quorate.logstore.io.NoHandleException;
import io.quorate.logstore.io.NoSpaceException;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The disk has failed or returned wrong data. After a failed write or force, the store accepts no more writes (promise
 * P6), unless this is a {@link ShortageException}. The message names the file and the cause.
 */
public class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Path file;
    private final String description;

    public StorageException(Path file, String message, @Nullable Throwable cause) {
        // The root of a bucket has no name.
        super((file.toString().isEmpty() ? "" : file + ": ") + describe(message, cause), cause);
        this.file = file;
        this.description = describe(message, cause);
    }

    private static String describe(String message, @Nullable Throwable cause) {
        return message + (cause == null ? "" : ": " + cause.getMessage());
    }

    /**
     * Converts a disk error. A lack of space or file handles becomes a {@link ShortageException}. Always use this to
     * wrap a disk error, so that callers can still tell whether to retry.
     */
    public static StorageException of(Path file, String message, IOException cause) {
        if (cause instanceof NoSpaceException) {
            return new DiskFullException(file, message, cause);
        }
        return cause instanceof NoHandleException
                ? new TooManyOpenFilesException(file, message, cause)
                : new StorageException(file, message, cause);
    }

    /** The file and the {@link #description}; never null. */
    @Override
    public String getMessage() {
        return requireNonNull(super.getMessage());
    }

    public Path file() {
        return file;
    }

    /** The message without the file. */
    public String description() {
        return description;
    }
}
