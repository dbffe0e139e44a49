/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.quorate.v1.AppendLaneRequest;
import io.quorate.v1.AppendSessionBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The queue of a shared stream")
class LaneQueueTest {
    private final LaneQueue queue = new LaneQueue();

    private void add(int bytes, long... lanes) {
        for (long lane : lanes) {
            queue.add(
                    lane,
                    AppendSessionBatch.newBuilder()
                            .setBatch(ByteString.copyFrom(new byte[bytes]))
                            .build());
        }
    }

    /** The lanes of the items of each message. */
    private List<List<Long>> messages() {
        List<List<Long>> messages = new ArrayList<>();
        while (!queue.isEmpty()) {
            messages.add(queue.poll().getItemsList().stream()
                    .map(AppendLaneRequest::getLane)
                    .toList());
        }
        return messages;
    }

    @Test
    @DisplayName("lets the lanes take turns, with small batches together and large ones alone")
    void turns() throws Exception {
        add(100_000, 1, 1, 1);
        add(10, 2, 3);

        assertEquals("[[1], [2, 3], [1], [1]]", messages().toString());
    }

    @Test
    @DisplayName("sends a cancellation first, and none of that lane's batches")
    void cancel() throws Exception {
        add(10, 1, 2, 2);

        queue.cancel(2);

        assertEquals("[[2, 1]]", messages().toString());
    }

    @Test
    @DisplayName("stays below a node's limit of 4,096 items in a message")
    void items() throws Exception {
        IntStream.rangeClosed(1, 5_000).forEach(queue::cancel);

        assertTrue(messages().stream().allMatch(items -> items.size() <= 4_096));
    }
}
