/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.logstore.ShortageException;
import io.quorate.logstore.StorageException;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Salvage;
import io.quorate.node.replication.base.Shelf;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The packs that a base has left on the disk when it lost its manifest. */
final class Remains {
    private final Map<String, Pack> byName = new TreeMap<>();

    /** By the first offset of each pack: the highest end up to that pack. A crash may have left packs that overlap. */
    private final NavigableMap<Long, Long> ends = new TreeMap<>();

    private final boolean mayBeCompacted;
    private final boolean hadRemotePacks;

    private Remains(List<Pack> packs, boolean mayBeCompacted, boolean hadRemotePacks) {
        long end = 0;
        for (Pack pack : packs) {
            end = Math.max(end, pack.nextOffset());
            ends.put(pack.baseOffset(), end);
            byName.put(pack.name(), pack);
        }
        this.mayBeCompacted = mayBeCompacted;
        this.hadRemotePacks = hadRemotePacks;
    }

    /** Blocks. An unreadable shelf has nothing that a salvage could keep, so it counts as empty. */
    static Remains on(Shelf shelf, boolean hadRemotePacks) {
        try {
            List<Pack> packs = Salvage.packsOn(shelf);
            return new Remains(packs, !packs.stream().allMatch(Pack::isVerbatim), hadRemotePacks);
        } catch (ShortageException passing) {
            throw passing;
        } catch (StorageException unreadable) {
            return new Remains(List.of(), true, hadRemotePacks);
        }
    }

    boolean mayBeCompacted() {
        return mayBeCompacted;
    }

    boolean hadRemotePacks() {
        return hadRemotePacks;
    }

    /** The local file of a pack that the archive names. */
    Optional<Pack> copyOf(Pack archived) {
        return Optional.ofNullable(byName.get(archived.name()));
    }

    boolean overlaps(Pack archived) {
        Map.Entry<Long, Long> before = ends.lowerEntry(archived.nextOffset());
        return before != null && before.getValue() > archived.baseOffset();
    }
}
