/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Pause;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.api.Slice;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.groups.api.GroupApi;
import io.quorate.node.groups.api.GroupDescription;
import io.quorate.node.groups.api.GroupOffsets;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.server.IsolatedNode;
import io.quorate.node.text.TimeSpan;
import io.quorate.wire.InvalidBatchException;
import io.quorate.wire.RecordCursor;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reads topics and groups from a restored node, as a consumer of committed records would. Blocks; any thread. */
final class NodeReader {
    private static final Freshness COMMITTED =
            Freshness.of(ReadConsistency.LEADER).withCommitted(true);
    private static final long PAUSE_MILLIS = 100;
    private static final int CHUNK_BYTES = 1 << 20;

    /** A damaged object stays so. Many partitions with one would otherwise each take the whole patience. */
    private static final int ATTEMPTS_AT_BUCKET = 3;

    /** The node does not give back something that the archive should have. */
    static final class UnreadableException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnreadableException(String message) {
            super(message);
        }
    }

    private final IsolatedNode node;
    private final Duration patience;
    private final Runnable checkRunning;

    /**
     * @param patience for each request
     * @param checkRunning throws if the work must end
     */
    NodeReader(IsolatedNode node, Duration patience, Runnable checkRunning) {
        this.node = node;
        this.patience = patience;
        this.checkRunning = checkRunning;
    }

    void awaitReady() {
        this.<Boolean>ask((api, answer) ->
                answer.accept(api.isReady() ? new Result.Ok<>(true) : notYet("the node is not ready")));
    }

    /** Waits until the partition is served, and its transactions have ended. */
    Marks awaitServed(TopicPartition partition) {
        return ask((api, answer) -> api.tail(
                partition,
                COMMITTED,
                result -> answer.accept(result.flatMap(marks -> marks.stableOffset() < marks.highWatermark()
                        ? notYet("a transaction is still open")
                        : new Result.Ok<>(marks)))));
    }

    private static <T> Result<T> notYet(String why) {
        return new Result.Refused<>(Refusal.of(Refusal.Reason.NO_LEADER, why));
    }

    /**
     * Decodes the records before an offset, the oldest first.
     *
     * @param maxBytes it stops after the batch that reaches this size
     * @return whether it has come to the end
     */
    boolean read(TopicPartition partition, long endOffset, long maxBytes, Consumer<StoredBatch> onBatch) {
        long offset = 0;
        long bytes = 0;
        try {
            while (offset < endOffset) {
                Slice slice = sliceAt(partition, offset);
                for (StoredBatch batch : slice.batches()) {
                    if (bytes >= maxBytes) {
                        return false;
                    }
                    offset = batch.baseOffset();
                    for (RecordCursor record = batch.open().cursor(); record.next(); ) {
                        offset = record.offset();
                    }
                    bytes += batch.payload().size();
                    onBatch.accept(batch);
                }
                offset = slice.nextOffset();
            }
        } catch (InvalidBatchException | UnreadableException failure) {
            throw new UnreadableException("cannot be read from offset " + offset + ": " + failure.getMessage());
        }
        return true;
    }

    /** Retention by size goes on, so the start of the log may pass the reader. */
    private Slice sliceAt(TopicPartition partition, long offset) {
        return ask((api, answer) -> api.tail(
                partition,
                COMMITTED,
                tail -> tail.orRefuse(answer, marks -> {
                    ReadSpec spec = new ReadSpec(
                            new ReadSpec.From.Offset(Math.max(offset, marks.lowWatermark())),
                            OptionalLong.empty(),
                            0,
                            false,
                            COMMITTED);
                    OneSlice sink = new OneSlice(new CompletableFuture<>());
                    api.read(partition, spec, sink).orRefuse(answer, session -> {
                        var _ = sink.result()
                                .thenAccept(result -> node.execute(later -> {
                                    session.cancel();
                                    answer.accept(result);
                                }));
                    });
                })));
    }

    List<GroupDescription.Summary> groups() {
        return ask((api, answer) -> api.service(GroupApi.class).orRefuse(answer, groups -> groups.list(answer)));
    }

    GroupOffsets offsetsOf(String group) {
        return ask((api, answer) -> api.service(GroupApi.class)
                .orRefuse(answer, groups -> groups.offsets(group, List.of(), false, answer)));
    }

    private <T> T ask(BiConsumer<NodeApi, Consumer<Result<T>>> request) {
        long begin = System.nanoTime();
        for (int atBucket = 0; ; ) {
            Result<T> result = askOnce(request);
            if (!(result instanceof Result.Refused<T> refused)) {
                return ((Result.Ok<T>) result).value();
            }
            Refusal why = refused.refusal();
            atBucket += why.reason() == Refusal.Reason.ARCHIVE_UNAVAILABLE ? 1 : 0;
            boolean mayPass = why.retryMayHelp(true) || why.reason() == Refusal.Reason.TRIMMED;
            if (!mayPass || atBucket == ATTEMPTS_AT_BUCKET || isLate(begin)) {
                throw failureOf(why);
            }
            Pause.millis(Math.max(PAUSE_MILLIS, why.retryAfterMillis()));
        }
    }

    /** A store that throttles or refuses reads says nothing about the backup. */
    static RuntimeException failureOf(Refusal why) {
        if (why.reason() == Refusal.Reason.ARCHIVE_UNAVAILABLE) {
            ArchiveTrouble.Kind kind =
                    ArchiveTrouble.Kind.valueOf(why.metadata().getOrDefault("cause", "ABSENT"));
            CliException error = BucketOptions.errorOf(new BucketException(kind, "the bucket", why.message(), null));
            if (error.exitCode() != ExitCode.UNHEALTHY) {
                return error;
            }
        }
        return new UnreadableException(why.message());
    }

    private <T> Result<T> askOnce(BiConsumer<NodeApi, Consumer<Result<T>>> request) {
        CompletableFuture<Result<T>> answer = new CompletableFuture<>();
        node.execute(api -> request.accept(api, answer::complete));
        long begin = System.nanoTime();
        do {
            checkRunning.run();
            if (answer.thenApply(any -> true)
                    .completeOnTimeout(false, PAUSE_MILLIS, TimeUnit.MILLISECONDS)
                    .join()) {
                return answer.join();
            }
        } while (!isLate(begin));
        throw CliException.unavailable(
                "DEADLINE_EXCEEDED",
                "the restored node has not answered within " + TimeSpan.format(patience),
                "check the load of the bucket and of this machine, or raise --timeout");
    }

    private boolean isLate(long beginNanos) {
        return Duration.ofNanos(System.nanoTime() - beginNanos).compareTo(patience) >= 0;
    }

    /** Takes the first slice of a read, so that memory does not depend on the speed of decoding. */
    private record OneSlice(CompletableFuture<Result<Slice>> result) implements ReadSink {
        @Override
        public long maxChunkBytes() {
            return CHUNK_BYTES;
        }

        @Override
        public boolean wantsFullChunks() {
            return true;
        }

        @Override
        public boolean isReady() {
            return !result.isDone();
        }

        @Override
        public void onSlice(Slice slice) {
            result.complete(new Result.Ok<>(slice));
        }

        @Override
        public void onCaughtUp(Marks marks) {
            onEnd(marks);
        }

        @Override
        public void onEnd(Marks marks) {
            onSlice(new Slice(List.of(), marks.stableOffset(), marks));
        }

        @Override
        public void onRefused(Refusal refusal) {
            result.complete(new Result.Refused<>(refusal));
        }
    }
}
