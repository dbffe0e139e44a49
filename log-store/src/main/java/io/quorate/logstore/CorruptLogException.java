/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import java.nio.file.Path;

/**
 * A file has damage that no torn flush explains. The store neither cuts nor serves the damaged entries; the replica
 * must be repaired (promise P8).
 */
public sealed class CorruptLogException extends StorageException permits LostStateException {
    private static final long serialVersionUID = 1L;

    private final long position;
    private final long index;
    private final String found;

    /**
     * Describes the damage and its place.
     *
     * @param position where the damage starts, in bytes
     * @param index the log index expected there; 0 if unknown
     */
    public CorruptLogException(Path file, long position, long index, String found) {
        super(file, "CORRUPT at position " + position + ", index " + index + ": " + found, null);
        this.position = position;
        this.index = index;
        this.found = found;
    }

    /** Describes a loss that has no place in the file, for example because the whole file is missing. */
    public CorruptLogException(Path file, String found) {
        super(file, found, null);
        this.position = 0;
        this.index = 0;
        this.found = found;
    }

    public long position() {
        return position;
    }

    public long index() {
        return index;
    }

    /** The description of the damage, without file, position and index. */
    public String found() {
        return found;
    }
}
