/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.BucketShelf;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Fetches packs in large pieces, for a reader that takes a few blocks at a time. It only reads. */
record ReadAhead(BucketShelf shelf) implements Shelf {

    private static final int PIECE_BYTES = 1 << 20;

    @Override
    public Download open(Pack pack) {
        String key = shelf.keyOfPack(pack.location().orElseThrow());
        return new Download() {
            private byte[] piece = {};
            private long from;
            private boolean isLast;

            @Override
            public long size() {
                return pack.bytes();
            }

            /** A missing object is damaged throughout. */
            @Override
            public void read(ByteBuffer target, long position) {
                long end = position + target.remaining();
                if (position < from || (end > from + piece.length && !isLast)) {
                    int length = Math.max(PIECE_BYTES, target.remaining());
                    piece = Intact.read(() -> shelf.bucket().get(key, position, length))
                            .orElse(new byte[0]);
                    from = position;
                    isLast = piece.length < length;
                }
                if (end > from + piece.length) {
                    throw new DamagedBaseException(Path.of(key), position, "the object ends too early", null);
                }
                target.put(piece, (int) (position - from), target.remaining());
            }

            @Override
            public void close() {
                // Each read is a call of its own.
            }
        };
    }

    @Override
    public Download open(String name) {
        return shelf.open(name);
    }

    @Override
    public List<String> list() {
        return shelf.list();
    }

    @Override
    public Path pathOf(String name) {
        return shelf.pathOf(name);
    }

    @Override
    public Upload put(String name) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void delete(List<String> names) {
        throw new UnsupportedOperationException();
    }
}
