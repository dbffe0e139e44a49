/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.admission;

import io.quorate.internal.v1.StoredLife;
import io.quorate.logstore.CorruptLogException;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.node.api.DirectoryAdvice;
import io.quorate.node.seam.Life;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/** Stores the {@link Life} of a data directory. A directory in the cluster's first life needs no file. Blocks. */
public final class LifeFile {
    private static final String NAME = "LIFE";
    private static final long MAGIC = 0x5152544C4946450AL;
    private static final int MAX_BODY_BYTES = 4 << 20;

    private final CheckedFile file;

    public LifeFile(Disk disk, Path directory) {
        file = new CheckedFile(
                disk,
                directory.resolve(NAME),
                MAGIC,
                MAX_BODY_BYTES,
                path -> new CorruptLogException(
                        path,
                        0,
                        0,
                        "the file with the cluster's life is damaged; " + DirectoryAdvice.withOrWithoutPeers()));
    }

    /** @throws StorageException if the file is damaged or cannot be read */
    public StoredLife read() {
        return file.read(StoredLife::parseFrom).orElse(StoredLife.getDefaultInstance());
    }

    public void write(StoredLife life) {
        file.replace(life.toByteArray());
    }

    /** Begins a life at whose break the logs may have lost records, and keeps what a recovery has noted. */
    public static StoredLife.Builder afterLoss(StoredLife stored, Life life) {
        return stored.toBuilder()
                .setLife(LifeCodec.encode(life))
                .setLostBefore(life.generation())
                .setLostBelowGroupId(life.groupId())
                .clearAwaitedNodeIds();
    }

    /** Changes the life as {@link #afterLoss} does. */
    public void change(UnaryOperator<Life> change) {
        StoredLife stored = read();
        Life next = change.apply(LifeCodec.decode(stored.getLife()));
        write(afterLoss(stored, next).build());
    }
}
