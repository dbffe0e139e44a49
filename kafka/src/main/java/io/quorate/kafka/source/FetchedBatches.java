/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.links.source.SourceCalls.Partition;
import io.quorate.node.replication.link.LinkStep.Piece;
import io.quorate.wire.CodecUnavailableException;
import io.quorate.wire.InvalidBatchException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.requests.FetchResponse;

/** Turns the records of one fetch's response into pieces. It drops the same batches as a consumer of committed records. */
final class FetchedBatches {
    /**
     * The batches that one response may open, in bytes after decompression. Further ones wait for the next fetch, so that small
     * batches with large records can neither fill the memory nor hold up the other calls.
     */
    static final int MAX_OPENED_BYTES = 32 << 20;

    /** The offset and the size come before each batch, in all formats. */
    private static final int PREFIX_BYTES = Records.LOG_OVERHEAD;

    private long openedBytes;

    /** @throws RefusedException if the first batch cannot be copied, or the offsets go backwards anywhere */
    List<Piece> piecesOf(Partition partition, long offset, PartitionData fetched) {
        ByteBuffer bytes =
                ((MemoryRecords) FetchResponse.recordsOrFail(fetched)).buffer().slice();
        Aborts aborts = new Aborts(Objects.requireNonNullElse(fetched.abortedTransactions(), List.of()));
        List<Piece> pieces = new ArrayList<>();
        long reached = 0;
        while (bytes.remaining() >= PREFIX_BYTES) {
            long next = Math.max(offset, reached);
            try {
                long firstField = bytes.getLong(bytes.position());
                if (firstField < reached) {
                    throw new SourceBatch.BackwardsException(firstField, reached);
                }
                long size = (long) PREFIX_BYTES + bytes.getInt(bytes.position() + Long.BYTES);
                if (size > SourceCalls.MAX_BATCH_BYTES) {
                    throw tooLarge(partition, next, String.valueOf(size));
                }
                if (size > bytes.remaining()) {
                    break;
                }
                SourceBatch batch = SourceBatch.verify(bytes, size);
                if (batch.nextOffset() > fetched.lastStableOffset()) {
                    break;
                }
                boolean isDropped = aborts.drops(batch.kafka());
                if (batch.nextOffset() > next) {
                    if (!isDropped && batch.needsOpening(next) && openedBytes >= MAX_OPENED_BYTES) {
                        break;
                    }
                    List<StoredBatch> stored = isDropped ? List.of() : batch.store(next, reached);
                    openedBytes += batch.openedBytes();
                    pieces.addAll(piecesOf(partition, batch, stored));
                }
                reached = batch.nextOffset();
            } catch (SourceBatch.BackwardsException backwards) {
                // No checksum covers an offset, so the batch before may be the damaged one. The next fetch would show a
                // hole.
                throw damaged(partition, next, String.valueOf(backwards.getMessage()));
            } catch (RefusedException tooLarge) {
                return orRefuse(pieces, tooLarge);
            } catch (CodecUnavailableException missing) {
                return orRefuse(pieces, RefusedException.unavailable(String.valueOf(missing.getMessage())));
            } catch (InvalidBatchException
                    | KafkaException
                    | IllegalArgumentException
                    | BufferUnderflowException
                    | IndexOutOfBoundsException malformed) {
                return orRefuse(
                        pieces,
                        damaged(partition, next, Objects.requireNonNullElse(malformed.getMessage(), "it is cut off")));
            }
        }
        return pieces;
    }

    private static List<Piece> orRefuse(List<Piece> before, RefusedException refusal) {
        if (before.isEmpty()) {
            throw refusal;
        }
        return before;
    }

    /** The last piece also passes the holes at the end of the source's batch. */
    private static List<Piece> piecesOf(Partition partition, SourceBatch batch, List<StoredBatch> stored) {
        int epoch = batch.kafka().partitionLeaderEpoch();
        List<Piece> pieces = new ArrayList<>(1);
        for (StoredBatch part : stored) {
            if (part.payload().size() > SourceCalls.MAX_BATCH_BYTES) {
                throw tooLarge(
                        partition,
                        part.baseOffset(),
                        String.valueOf(part.payload().size()));
            }
            pieces.add(new Piece(
                    epoch,
                    pieces.size() == stored.size() - 1 ? batch.nextOffset() : part.nextOffset(),
                    Optional.of(part)));
        }
        return stored.isEmpty() ? List.of(new Piece(epoch, batch.nextOffset(), Optional.empty())) : pieces;
    }

    static RefusedException tooLarge(Partition partition, long offset, String size) {
        return new RefusedException(
                Reason.RECORD_TOO_LARGE,
                "a batch may have " + SourceCalls.MAX_BATCH_BYTES + " bytes, but that of " + partition + " at offset "
                        + offset + " has " + size
                        + "; delete the source's records up to it, or copy this topic with another tool");
    }

    private static RefusedException damaged(Partition partition, long offset, String problem) {
        return new RefusedException(
                Reason.CORRUPT_BATCH,
                "the source's batch of " + partition + " at offset " + offset + " cannot be read (" + problem
                        + "); restore it from another replica there, or delete the source's records up to it");
    }

    /** Follows the aborted transactions of a response through its batches, as Kafka's {@code CompletedFetch} does. */
    private static final class Aborts {
        private final Queue<AbortedTransaction> ahead =
                new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        private final Set<Long> producers = new HashSet<>();

        Aborts(List<AbortedTransaction> listed) {
            ahead.addAll(listed);
        }

        /** Takes each batch in order. Returns whether it is a marker, or belongs to an aborted transaction. */
        boolean drops(MutableRecordBatch batch) {
            while (!ahead.isEmpty() && ahead.element().firstOffset() <= batch.lastOffset()) {
                producers.add(ahead.remove().producerId());
            }
            if (batch.isControlBatch()) {
                if (isAbort(batch)) {
                    producers.remove(batch.producerId());
                }
                return true;
            }
            return batch.isTransactional() && producers.contains(batch.producerId());
        }

        /** The cleaner may have emptied the batch of a marker. */
        private static boolean isAbort(MutableRecordBatch control) {
            if (control.isCompressed()) {
                throw new IllegalArgumentException("its marker is compressed");
            }
            Iterator<Record> records = control.iterator();
            if (!records.hasNext()) {
                return false;
            }
            Record marker = records.next();
            if (!marker.hasKey()) {
                throw new IllegalArgumentException("its marker has no type");
            }
            return ControlRecordType.parse(marker.key()) == ControlRecordType.ABORT;
        }
    }
}
