/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.compaction;

import io.quorate.node.replication.base.Manifest;
import io.quorate.node.replication.base.Pack;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.sweep.Step;
import java.util.List;

/**
 * Takes a step that gives up local records, once the bucket has shown that it still has their packs. Days may have passed since
 * the upload, and a lifecycle rule or an operator may have removed them.
 */
final class Release implements Step {
    private final BucketShelf folder;
    private final List<Pack> packs;
    private final Step step;
    private int found;

    Release(BucketShelf folder, List<Pack> packs, Step step) {
        this.folder = folder;
        this.packs = packs;
        this.step = step;
    }

    @Override
    public long work() {
        if (found == packs.size()) {
            return step.work();
        }
        folder.require(packs.get(found++));
        return 0;
    }

    @Override
    public boolean isDone() {
        return found == packs.size() && step.isDone();
    }

    @Override
    public Manifest applyTo(Manifest manifest) {
        return step.applyTo(manifest);
    }

    @Override
    public void close() {
        step.close();
    }
}
