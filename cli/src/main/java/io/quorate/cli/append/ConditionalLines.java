/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import io.quorate.cli.base.CliException;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Collects the input of {@code append --expect-offset}, and appends it as one batch: all of it, or nothing. */
final class ConditionalLines {
    /** No cluster takes a larger batch. The client library reports the limit of the topic. */
    private static final int MAX_BYTES = 16 << 20;

    /** Bounds the memory for an input of very short lines. */
    private static final int MAX_LINES = 100_000;

    private final String topic;
    private final int partition;
    private final List<LogRecord> records = new ArrayList<>();
    private long bytes;

    ConditionalLines(TopicInfo topic, PartitionTarget where) {
        if (where.partition().isEmpty() && topic.partitions().size() > 1) {
            throw CliException.usage(
                    "an offset belongs to one partition, and " + topic.name() + " has "
                            + topic.partitions().size(),
                    "name one, for example " + topic.name() + "/0");
        }
        this.topic = topic.name();
        this.partition = where.partition().orElse(0);
    }

    void add(LogRecord record) {
        records.add(record);
        bytes += lengthOf(record.key().orElse(null)) + lengthOf(record.value());
        if (bytes > MAX_BYTES || records.size() > MAX_LINES) {
            throw CliException.usage(
                    "--expect-offset takes at most " + MAX_LINES + " lines and " + MAX_BYTES
                            + " bytes, but the input has reached " + records.size() + " lines and " + bytes + " bytes",
                    "nothing was appended; append it in parts, each with its own --expect-offset");
        }
    }

    private static long lengthOf(byte @Nullable [] field) {
        return field == null ? 0 : field.length;
    }

    /** Waits for the outcome, and notes it in the ledger. */
    void appendAt(long expectedOffset, QuorateClient client, ProducerConfig config, AckLedger ledger) {
        if (records.isEmpty()) {
            // A success would claim that the condition was checked.
            throw CliException.usage(
                    "--expect-offset needs a line to append, but the input is empty",
                    "quorate topic describe " + TypedCommand.name(topic) + " shows the next offset");
        }
        try (PartitionWriter writer = client.writer(topic, partition, config)) {
            records.forEach(record -> ledger.onSend());
            AppendResult first = writer.appendAt(expectedOffset, records).join();
            for (int i = 0; i < records.size(); i++) {
                ledger.onCompletion(new AppendResult(partition, first.offset() + i, first.generation()), null);
            }
        } catch (CompletionException failure) {
            if (!(failure.getCause() instanceof QuorateException refused)) {
                throw failure;
            }
            records.forEach(record -> ledger.onCompletion(null, refused));
        }
    }
}
