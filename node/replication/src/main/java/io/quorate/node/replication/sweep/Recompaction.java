/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.sweep;

import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.base.StepName;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Indexes and sweeps the first packs of a base that no replica holds yet. A base from the archive may be older than the last sweep,
 * and must not bring erased values back. All tombstones stay. One thread at a time.
 */
public final class Recompaction implements AutoCloseable {
    private final Shelf shelf;
    private final Manifest whole;
    private final long endOffset;
    private final PackLimits limits;

    /** The packs before the end offset, as the steps so far have left them. */
    private Manifest done;

    private StepName name;
    private @Nullable Sweep sweep;
    private @Nullable Step step;

    /**
     * @param packs the first ones of the base, up to a dirty one
     * @param first neither this name nor a later one is on the shelf
     */
    public Recompaction(Shelf shelf, Manifest whole, List<Pack> packs, StepName first, PackLimits limits) {
        this.shelf = shelf;
        this.whole = whole;
        this.endOffset = packs.getLast().nextOffset();
        this.limits = limits;
        this.done = whole.withPacks(packs, endOffset);
        this.name = first;
    }

    /** Does one piece of the work. Returns the new base after the last one. */
    public Optional<Manifest> work() {
        Step present = step == null ? nextStep() : step;
        step = present;
        present.work();
        if (!present.isDone()) {
            return Optional.empty();
        }
        done = present.applyTo(done);
        close();
        name = new StepName(name.generation(), name.number() + 1, name.random());
        if (sweep == null || !sweep.isFinished()) {
            return Optional.empty();
        }
        List<Pack> all = Stream.concat(done.packs().stream(), whole.packsAfter(endOffset).stream())
                .toList();
        return Optional.of(done.withPacks(all, whole.floor()).successor(name, whole.lastEntry()));
    }

    private Step nextStep() {
        Optional<Pack> verbatim = done.packs().stream().filter(Pack::isVerbatim).findFirst();
        if (verbatim.isPresent()) {
            return new IndexStep(shelf, name, verbatim.get(), limits);
        }
        if (sweep == null) {
            sweep = new Sweep(shelf, done, 0, 0, limits);
        }
        return sweep.nextStep(name);
    }

    @Override
    public void close() {
        if (step != null) {
            step.close();
            step = null;
        }
    }
}
