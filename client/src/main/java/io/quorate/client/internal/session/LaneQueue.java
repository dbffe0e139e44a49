/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.session;

import static java.util.Objects.requireNonNull;

import io.quorate.v1.AppendLaneRequest;
import io.quorate.v1.AppendSessionBatch;
import io.quorate.v1.AppendSessionOpen;
import io.quorate.v1.LaneCancel;
import io.quorate.v1.MultiAppendRequest;
import io.quorate.v1.TransactionalOpen;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The items that wait for room on a shared stream. Lanes take turns, one batch each, so a busy partition does not keep
 * a quiet one waiting. Opening and cancelling of lanes go first. Loop only.
 */
final class LaneQueue {
    /** Small batches share a message up to this size. A larger message would only delay the first of them. */
    private static final int MESSAGE_BYTES = 64 << 10;

    private static final int MESSAGE_ITEMS = 1_024;

    private final Deque<AppendLaneRequest> controls = new ArrayDeque<>();
    /** By lane, in the order of their turns. No queue is empty. */
    private final Map<Long, Deque<AppendLaneRequest>> batches = new LinkedHashMap<>();

    void open(long lane, AppendSessionOpen open) {
        controls.add(AppendLaneRequest.newBuilder().setLane(lane).setOpen(open).build());
    }

    void open(long lane, TransactionalOpen open) {
        controls.add(AppendLaneRequest.newBuilder()
                .setLane(lane)
                .setOpenTransactional(open)
                .build());
    }

    void add(long lane, AppendSessionBatch batch) {
        batches.computeIfAbsent(lane, any -> new ArrayDeque<>(1))
                .add(AppendLaneRequest.newBuilder()
                        .setLane(lane)
                        .setBatch(batch)
                        .build());
    }

    void cancel(long lane) {
        drop(lane);
        controls.add(AppendLaneRequest.newBuilder()
                .setLane(lane)
                .setCancel(LaneCancel.getDefaultInstance())
                .build());
    }

    /** Forgets the batches of a lane that has ended. */
    void drop(long lane) {
        batches.remove(lane);
    }

    boolean isEmpty() {
        return controls.isEmpty() && batches.isEmpty();
    }

    /** Takes out the items of the next message. */
    MultiAppendRequest poll() {
        MultiAppendRequest.Builder message = MultiAppendRequest.newBuilder();
        long bytes = 0;
        while (!isEmpty() && message.getItemsCount() < MESSAGE_ITEMS) {
            AppendLaneRequest item =
                    controls.isEmpty() ? batches.values().iterator().next().element() : controls.element();
            bytes += item.getSerializedSize();
            if (bytes > MESSAGE_BYTES && message.getItemsCount() > 0) {
                break;
            }
            message.addItems(item);
            if (item.hasBatch()) {
                endTurn(item.getLane());
            } else {
                controls.remove();
            }
        }
        return message.build();
    }

    private void endTurn(long lane) {
        Deque<AppendLaneRequest> waiting = requireNonNull(batches.remove(lane));
        waiting.remove();
        if (!waiting.isEmpty()) {
            batches.put(lane, waiting);
        }
    }
}
