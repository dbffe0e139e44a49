/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.producer;

import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** A {@link PartitionWriter}: gives each list of records to a producer of one partition, as a batch of its own. */
public final class AtomicWriter implements PartitionWriter {
    private final BatchingProducer producer;

    /** Loop only. */
    public AtomicWriter(BatchingProducer producer, PartitionInfo partition) {
        this.producer = producer;
        // The offsets that the application expects mean nothing in another topic of this name.
        producer.sender(partition.partition()).bind(partition.groupId());
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records) {
        return send(records, OptionalLong.empty());
    }

    @Override
    public CompletableFuture<AppendResult> appendAt(long expectedNextOffset, List<LogRecord> records) {
        return send(records, OptionalLong.of(expectedNextOffset));
    }

    @Override
    public Optional<AppendResult> tryAppendAt(long expectedNextOffset, List<LogRecord> records) {
        producer.loop().checkNotCurrent();
        try {
            return Optional.of(producer.loop().await(appendAt(expectedNextOffset, records)));
        } catch (QuorateException e) {
            if (e.kind() == Kind.OFFSET_CONFLICT && e.outcome() == Outcome.NOT_APPLIED) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private CompletableFuture<AppendResult> send(List<LogRecord> records, OptionalLong expectedNextOffset) {
        if (records.isEmpty()) {
            throw new IllegalArgumentException("the list of records is empty; an append needs at least one");
        }
        return producer.withFuture(callback -> {
            if (expectedNextOffset.orElse(0) < 0) {
                throw new IllegalArgumentException(
                        "expectedNextOffset is " + expectedNextOffset.getAsLong() + "; an empty partition ends at 0");
            }
            producer.sendWhole(List.copyOf(records), expectedNextOffset, callback);
        });
    }

    @Override
    public void close(Duration timeout) {
        producer.close(timeout);
    }

    @Override
    public void close() {
        producer.close();
    }
}
