/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.bucket;

import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.base.DamagedBaseException;
import io.quorate.node.replication.base.Location;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Shelf;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The shelf of a replica, with the packs that are only in the bucket. Each fault of such a pack is a {@link
 * BucketException}, so it never counts as damage of the replica.
 *
 * @param bucket empty on a node without an archive
 */
public record TieredShelf(Shelf local, long groupId, Optional<Bucket> bucket) implements Shelf {

    @Override
    public Download open(Pack pack) {
        if (pack.isLocal()) {
            return local.open(pack);
        }
        Location at = pack.location().orElseThrow();
        String key = BucketShelf.keyOfPack(Long.toString(groupId), at);
        Bucket source = bucket.orElseThrow(
                () -> new BucketException(ArchiveTrouble.Kind.ABSENT, key, "this node has no archive.url", null));
        Download object = new BucketShelf(source, at.folder(), groupId).open(pack);
        return new Download() {
            @Override
            public long size() {
                return pack.bytes();
            }

            @Override
            public void read(ByteBuffer target, long position) {
                try {
                    object.read(target, position);
                } catch (DamagedBaseException damage) {
                    throw onDamage(damage);
                }
            }

            @Override
            public BucketException onDamage(DamagedBaseException damage) {
                return new BucketException(
                        ArchiveTrouble.Kind.DAMAGED,
                        key,
                        "is damaged at position " + damage.position() + ": " + damage.found(),
                        null);
            }

            @Override
            public void close() {
                object.close();
            }
        };
    }

    @Override
    public Upload put(String name) {
        return local.put(name);
    }

    @Override
    public Download open(String name) {
        return local.open(name);
    }

    @Override
    public List<String> list() {
        return local.list();
    }

    @Override
    public void delete(List<String> names) {
        local.delete(names);
    }

    @Override
    public Path pathOf(String name) {
        return local.pathOf(name);
    }
}
