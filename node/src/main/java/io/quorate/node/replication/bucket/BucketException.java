/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import io.quorate.logstore.StorageException;
import io.quorate.node.api.ArchiveTrouble;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A call of the {@link Bucket} has failed. That is never a fault of this node's disk, and the call may be repeated. */
public final class BucketException extends StorageException {

    private static final long serialVersionUID = 1L;

    private final ArchiveTrouble.Kind kind;

    public BucketException(ArchiveTrouble.Kind kind, String key, String message, @Nullable Throwable cause) {
        super(Path.of(key), message, cause);
        this.kind = kind;
    }

    /** Any other fault of the archive's work is one of bytes that were read. */
    public static ArchiveTrouble.Kind kindOf(StorageException fault) {
        return fault instanceof BucketException failed ? failed.kind : ArchiveTrouble.Kind.DAMAGED;
    }
}
