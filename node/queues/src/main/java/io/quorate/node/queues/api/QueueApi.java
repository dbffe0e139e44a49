/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.queues.api;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.door.access.ServiceApi;
import io.quorate.node.door.stream.UnreadBudget;
import io.quorate.v1.QueueRecord;
import io.quorate.v1.ReceiveRequest;
import io.quorate.v1.Settlements;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The requests of workers. Any node serves them, and asks the leaders of the partitions. {@code queue_service.proto} says what the
 * messages mean. Event loop only. Each request is answered once, possibly before the call returns.
 */
public interface QueueApi extends ServiceApi<QueueApi> {
    /**
     * @param unread the call reserves the memory for its answer there, before it locks records
     * @return call it if the client has gone: no answer comes then, and records that were locked meanwhile are handed back
     */
    Runnable receive(ReceiveRequest request, UnreadBudget.Account unread, Consumer<Result<Received>> answer);

    void settle(String queue, Settlements settlements, Consumer<Result<Settled>> answer);

    /** @param failed the receipts of the request that were not settled, by their refusal */
    record Received(List<QueueRecord> records, long lockMillis, Map<Refusal, List<String>> failed) {}

    /** @param failed the receipts that were not settled, by their refusal */
    record Settled(Map<Refusal, List<String>> failed) {}
}
