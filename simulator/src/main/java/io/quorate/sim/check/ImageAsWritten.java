/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.model.DurableImages;
import java.util.Optional;

/** A view of a durable log that shows the original entries instead of loss markers. */
record ImageAsWritten(DurableImages.Image image, AcceptedLosses losses) implements DurableImages.Image {
    @Override
    public HardState hardState() {
        return image.hardState();
    }

    @Override
    public long firstIndex() {
        return image.firstIndex();
    }

    @Override
    public long lastIndex() {
        return image.lastIndex();
    }

    @Override
    public Optional<LogEntry> entry(long index) {
        return image.entry(index).map(losses::asWritten);
    }
}
