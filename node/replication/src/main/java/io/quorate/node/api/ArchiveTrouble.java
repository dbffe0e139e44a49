/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.api;

/**
 * Why a node cannot work on the archive.
 *
 * @param sinceMillis the time of the first failure in a row
 */
public record ArchiveTrouble(Kind kind, String message, long sinceMillis) {

    /** Begins the message of a failed read. Such trouble keeps nothing from being archived, and may be over. */
    public static final String OF_READ = "a read of old records: ";

    public enum Kind {
        /** The bucket cannot be reached, or fails. */
        ABSENT,
        /** A call has passed its deadline, or the bucket asks for fewer calls. */
        SLOW,
        FULL,
        /** The bucket does not accept the credentials or the call. */
        REFUSING,
        /** The bucket answers, and lacks an object. */
        MISSING,
        /** An object, or the log that is to be archived, cannot be read rightly. */
        DAMAGED,
        /** Another cluster writes into the same folder. */
        TWIN
    }
}
