/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.base;

import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;

/** Walks over the entries of a verbatim pack in the archive. One thread. */
public final class EntryCursor implements AutoCloseable {

    private static final int AHEAD_BYTES = 4 << 20;

    private final BlockReader file;
    private final long contentBytes;
    private long position = Blocks.HEAD_BYTES;
    private long index;

    /** @param at of a pack that was made from the log */
    public EntryCursor(Location at, Path path, Shelf.Download download) {
        this.file = new BlockReader(Pack.nameOf(at.step(), 0), path, download);
        this.contentBytes = download.size() / Blocks.BYTES * Blocks.CONTENT_BYTES;
        this.index = at.firstIndex();
    }

    /** Call it once for each index of the pack. The payload shares its bytes with the next few MiB. */
    public LogEntry next() {
        PackReader.Header header = PackReader.Header.read(file, position, aheadTo());
        Payload payload = file.content(position + Pack.BATCH_HEADER_BYTES, header.size(), aheadTo());
        position = header.end();
        return new LogEntry(
                new EntryId(header.generation(), index++),
                header.isBatch() ? EntryType.RECORDS : EntryType.ofCode(header.records()),
                header.baseOffset(),
                header.offsets(),
                header.appendMillis(),
                payload);
    }

    private long aheadTo() {
        return Math.min(contentBytes, position + AHEAD_BYTES);
    }

    @Override
    public void close() {
        file.close();
    }
}
