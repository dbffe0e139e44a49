/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.tracing;

import io.opentelemetry.api.trace.Span;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A writer that gives each list of records a span. */
record TracedWriter(PartitionWriter writer, SendSpans spans) implements PartitionWriter {
    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records) {
        Span span = spans.start();
        return SendSpans.endAfter(span, () -> writer.append(naming(span, records)));
    }

    @Override
    public CompletableFuture<AppendResult> appendAt(long expectedNextOffset, List<LogRecord> records) {
        Span span = spans.start();
        return SendSpans.endAfter(span, () -> writer.appendAt(expectedNextOffset, naming(span, records)));
    }

    @Override
    public Optional<AppendResult> tryAppendAt(long expectedNextOffset, List<LogRecord> records) {
        Span span = spans.start();
        try {
            Optional<AppendResult> result = writer.tryAppendAt(expectedNextOffset, naming(span, records));
            SendSpans.end(span, result.orElse(null), null);
            return result;
        } catch (RuntimeException failure) {
            SendSpans.end(span, null, failure);
            throw failure;
        }
    }

    private static List<LogRecord> naming(Span span, List<LogRecord> records) {
        return records.stream().map(record -> SendSpans.naming(span, record)).toList();
    }

    @Override
    public void close(Duration timeout) {
        writer.close(timeout);
    }

    @Override
    public void close() {
        writer.close();
    }
}
