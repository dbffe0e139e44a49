/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.transaction;

import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import java.util.concurrent.CompletableFuture;

/** Takes the records of one transaction, while its work runs. Thread-safe, but a callback of the client cannot send. */
public interface Transaction {
    /**
     * Sends a record, as {@link io.quorate.client.Producer#send(LogRecord)} does. The work need not look at the future:
     * if the record fails, the transaction is aborted. The record counts only once the transaction has committed.
     *
     * @throws io.quorate.client.QuorateException if there is no such topic, or an earlier record has failed
     * @throws IllegalStateException after the work has ended
     */
    CompletableFuture<AppendResult> send(String topic, LogRecord record);

    /** As {@link #send(String, LogRecord)}, to this partition. */
    CompletableFuture<AppendResult> send(String topic, int partition, LogRecord record);
}
