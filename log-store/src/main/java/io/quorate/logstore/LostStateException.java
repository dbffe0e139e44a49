/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import java.nio.file.Path;

/**
 * The log has lost its term and vote, or the snapshot that covers its trimmed entries. Fetching entries cannot repair
 * that. The replica may have forgotten votes and acknowledgements, so it must never rejoin its group with this log
 * (promise P10).
 */
public final class LostStateException extends CorruptLogException {
    private static final long serialVersionUID = 1L;

    private final Path file;
    private final String lost;

    /**
     * Describes the loss.
     *
     * @param lost tells the user what is lost and why it matters
     */
    public LostStateException(Path file, String lost) {
        this(file, 0, lost);
    }

    /** Describes a loss whose damage starts at a known position of the file, in bytes. */
    public LostStateException(Path file, long position, String lost) {
        super(file, position, 0, "LOST: " + lost);
        this.file = file;
        this.lost = lost;
    }

    /** Returns a copy whose message ends with advice for the operator. */
    public LostStateException advising(String advice) {
        LostStateException advised = new LostStateException(file, position(), lost + "; " + advice);
        advised.addSuppressed(this);
        return advised;
    }
}
