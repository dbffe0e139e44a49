/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.base;

import io.quorate.logstore.LogInspection;
import io.quorate.logstore.Snapshot;
import io.quorate.logstore.StorageException;
import io.quorate.node.api.StoredBatch;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/**
 * The records of a partition below the start of its Raft log: a manifest, and the packs that it names. Every read
 * verifies its blocks, and throws {@link DamagedBaseException} if one is bad. No file stays open between calls. Any
 * thread.
 *
 * <p>The file of its snapshot has the magic "QRTBSNP\n". Then come the term and index of the last entry and the next offset
 * (8 bytes each), the sizes of state and membership (4 each), and their bytes.
 */
public record Base(Shelf shelf, Manifest manifest) {
    static final int PIECE_BYTES = 1 << 20;

    private static final String SNAPSHOT_MAGIC = "QRTBSNP\n";

    /** The names of the manifests on a shelf. */
    public static List<StepName> manifestsOn(Shelf shelf) {
        return shelf.list().stream()
                .filter(name -> name.endsWith(Manifest.SUFFIX))
                .flatMap(name -> StepName.ofFile(name).stream())
                .sorted()
                .toList();
    }

    /** Reads a manifest, and none of its packs. */
    public static Base open(Shelf shelf, StepName name) {
        String file = name + Manifest.SUFFIX;
        Payload content = BlockReader.contentOf(shelf, file);
        try {
            return new Base(shelf, Manifest.decode(content));
        } catch (IllegalArgumentException e) {
            throw new StorageException(shelf.pathOf(file), "cannot use the manifest", e);
        }
    }

    /** A crash may leave several manifests. If one is damaged, nothing tells which is the newest, and this fails. */
    public static Optional<Base> newestOn(Shelf shelf) {
        return manifestsOn(shelf).stream()
                .map(name -> open(shelf, name))
                .reduce((one, other) -> other.manifest.isNewerThan(one.manifest) ? other : one);
    }

    // ---- files

    /** Makes the manifest durable. Call it when no file is {@link #missing}. */
    public void install() {
        try (BlockWriter out = new BlockWriter(shelf, manifest.file().name())) {
            out.write(manifest.encode());
            out.commit();
        }
    }

    /** The files that the manifest names, and the shelf lacks. */
    public List<BaseFile> missing() {
        Set<String> present = new TreeSet<>(shelf.list());
        return manifest.files().stream()
                .filter(file -> !present.contains(file.name()))
                .toList();
    }

    /** Deletes all that is not a part of this base. That includes the files of a step or a copy that is under way. */
    public void deleteOthers() {
        Set<String> others = new TreeSet<>(shelf.list());
        manifest.allFiles().forEach(file -> others.remove(file.name()));
        shelf.delete(List.copyOf(others));
    }

    /** Reads every byte, and returns the first damage of each file. */
    public List<DamagedBaseException> findDamage(LogInspection.Progress progress) {
        List<DamagedBaseException> found = new ArrayList<>();
        for (BaseFile file : manifest.allFiles()) {
            try {
                for (long position = 0; position < file.bytes(); ) {
                    progress.at(shelf.pathOf(file.name()), position, file.bytes());
                    position += FileCopy.readPiece(shelf, file, position, PIECE_BYTES)
                            .size();
                }
            } catch (DamagedBaseException damage) {
                found.add(damage);
            }
        }
        return found;
    }

    // ---- records

    /**
     * Reads batches of one pack, from the first one that ends after the offset.
     *
     * @param maxBytes in {@link StoredBatch#sizeBytes}; the first batch may be larger
     * @return empty only if the base has no such batch
     */
    public List<StoredBatch> read(long fromOffset, int maxBytes) {
        return read(fromOffset, maxBytes, offset -> {});
    }

    /** @param onAborted gets the first offset of each aborted batch among them. Only a verbatim pack has such */
    public List<StoredBatch> read(long fromOffset, int maxBytes, LongConsumer onAborted) {
        List<Pack> packs = manifest.packsAfter(fromOffset);
        return packs.isEmpty() ? List.of() : PackReader.read(shelf, packs, fromOffset, maxBytes, onAborted);
    }

    /**
     * Like {@link #read}, but passes the batches that the marks show to be older than a time.
     *
     * @param pack the first one that ends after the offset
     * @param maxBytes 0 for the batches of one mark
     * @return empty only if the rest of the pack is older
     */
    public List<StoredBatch> readSince(Pack pack, long fromOffset, long millis, boolean byAppendTime, int maxBytes) {
        if (!byAppendTime && !pack.hasRecordTimes()) {
            // Any batch may match, so it pays to read ahead.
            return PackReader.read(shelf, pack, fromOffset, maxBytes);
        }
        try (PackReader reader = new PackReader(shelf, pack)) {
            return reader.readSince(
                    fromOffset,
                    mark -> (byAppendTime ? mark.maxAppendMillis() : mark.maxRecordMillis()) >= millis,
                    maxBytes);
        }
    }

    /**
     * Where the batches up to a generation end, and where the next batch begins. The records in between are removed, and
     * their generation is unknown.
     */
    public record EarlyEnd(long offset, long nextBatchOffset) {}

    /**
     * Finds the end of the batches up to a generation, if a batch of a later one starts before this offset. Generations
     * never fall, so it is a binary search.
     */
    public Optional<EarlyEnd> findEarlyEnd(long generation, long offset) {
        long low = manifest.startOffset();
        if (offset <= low || isNoLaterBefore(generation, Math.min(offset, manifest.floor()))) {
            return Optional.empty();
        }
        long high = offset;
        while (low < high) {
            long middle = low + (high - low) / 2;
            List<StoredBatch> next = read(middle, 0);
            if (next.isEmpty() || next.get(0).generation() > generation) {
                high = middle;
            } else {
                low = next.get(0).nextOffset();
            }
        }
        long end = low;
        return read(end, 0).stream()
                .findFirst()
                .filter(later -> later.baseOffset() < offset)
                .map(later -> new EarlyEnd(end, Math.max(end, later.baseOffset())));
    }

    /** This is the usual case. The manifest shows it for a reader of the log, who must not depend on the bucket. */
    private boolean isNoLaterBefore(long generation, long offset) {
        boolean isCold = manifest.packs().stream().anyMatch(pack -> !pack.isLocal());
        EntryId packed = manifest.floorEntry();
        return (isCold && packed.index() > 0 && packed.term() <= generation)
                || read(offset - 1, 0).stream().limit(1).anyMatch(last -> last.generation() <= generation);
    }

    /**
     * Finds the first batch that was appended at or after a time, and returns its first offset.
     *
     * @param latestMillis a later time comes from a wrong clock. As in the log, such a batch matches unless an older one
     *     lies between it and the first sure match
     */
    public OptionalLong findOffset(long appendMillis, long latestMillis) {
        TimeSearch search = new TimeSearch(appendMillis, latestMillis);
        for (Pack pack : manifest.packs()) {
            if (search.isSure()) {
                break;
            } else if (pack.maxAppendMillis() < appendMillis
                    || pack.minAppendMillis() > Math.max(appendMillis, latestMillis)
                    || (pack.minAppendMillis() >= appendMillis && pack.maxAppendMillis() <= latestMillis)) {
                search.add(pack.baseOffset(), pack.maxAppendMillis());
            } else {
                try (PackReader reader = new PackReader(shelf, pack)) {
                    reader.search(search);
                }
            }
        }
        return search.found();
    }

    /**
     * Finds the batch with the newest record of a key. That may be a tombstone, or lie below the low-water mark. The records of
     * verbatim packs are not found.
     */
    public Optional<StoredBatch> findKey(byte[] key) {
        KeyHash hash = new KeyHash.Hasher().of(key);
        for (int i = manifest.packs().size() - 1; i >= 0; i--) {
            Pack pack = manifest.packs().get(i);
            if (pack.isVerbatim()) {
                continue;
            }
            try (PackReader reader = new PackReader(shelf, pack)) {
                Optional<StoredBatch> found =
                        reader.findKey(hash).filter(batch -> OpenBatch.of(batch).hasKey(key));
                if (found.isPresent()) {
                    return found;
                }
            }
        }
        return Optional.empty();
    }

    // ---- the snapshot

    /** Writes a file for {@link Manifest#withSnapshot}. */
    public static BaseFile putSnapshot(Shelf shelf, StepName step, Snapshot snapshot) {
        ByteBuffer header = ByteBuffer.allocate(Blocks.HEAD_BYTES + 3 * Long.BYTES + 2 * Integer.BYTES);
        header.put(Blocks.head(SNAPSHOT_MAGIC));
        header.putLong(snapshot.last().term()).putLong(snapshot.last().index()).putLong(snapshot.nextOffset());
        header.putInt(snapshot.state().size()).putInt(snapshot.membership().size());
        try (BlockWriter out = new BlockWriter(shelf, step + Manifest.SNAPSHOT_SUFFIX)) {
            out.write(Payload.wrap(header.array()));
            out.write(snapshot.state());
            out.write(snapshot.membership());
            return out.commit();
        }
    }

    public Optional<Snapshot> snapshot() {
        return manifest.snapshot().map(file -> {
            try (BlockReader reader = new BlockReader(shelf, file.name())) {
                ByteBuffer in = reader.content(0, Blocks.CONTENT_BYTES, 0)
                        .asReadOnlyBuffer()
                        .position(Blocks.HEAD_BYTES);
                EntryId last = new EntryId(in.getLong(), in.getLong());
                long nextOffset = in.getLong();
                int stateBytes = in.getInt();
                int membershipBytes = in.getInt();
                return new Snapshot(
                        last,
                        nextOffset,
                        reader.content(in.position(), stateBytes, 0),
                        reader.content((long) in.position() + stateBytes, membershipBytes, 0));
            }
        });
    }
}
