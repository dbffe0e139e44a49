/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.rpc.log;

import io.quorate.node.rpc.Requests;
import io.quorate.node.rpc.Requests.InvalidRequestException;
import io.quorate.raft.log.Payload;
import io.quorate.v1.PlainHeader;
import io.quorate.v1.PlainRecord;
import io.quorate.v1.PlainRecords;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.BatchHeader;
import io.quorate.wire.RecordBatch;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.RecordHeader;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes plain records as one batch. It writes version 1, which every node and reader takes, and which holds any
 * producer id. Only a record without a value needs version 2.
 */
final class PlainBatch {
    /** The event loop does the encoding, so its work for one message is limited. */
    static final int MAX_RECORDS_AND_HEADERS = 50_000;

    private PlainBatch() {}

    /** @param nowMillis the timestamp of records that have none */
    static Payload encode(PlainRecords records, long nowMillis) throws InvalidRequestException {
        checkCounts(records);
        checkProducer(records);
        long producerId = records.getProducerId();
        int epoch = records.getProducerEpoch();
        boolean needsVersion2 = records.getRecordsList().stream().anyMatch(PlainRecord::getNoValue);
        long sequence = needsVersion2 ? BatchHeader.wrapSequence(records.getBaseSequence()) : records.getBaseSequence();
        if (needsVersion2 && !BatchHeader.fitsVersion2(producerId, epoch, sequence)) {
            throw new InvalidRequestException(
                    "no_value",
                    "needs a producer id below 2^63 and an epoch up to " + Short.MAX_VALUE + ", were "
                            + Long.toUnsignedString(producerId) + " and " + epoch);
        }
        int expectedBytes = BatchHeader.BYTES
                + records.getSerializedSize()
                + records.getRecordsCount() * RecordBatch.MIN_RECORD_BYTES;
        RecordBatchBuilder batch = needsVersion2
                ? RecordBatchBuilder.version2(expectedBytes, BatchCompressor.NONE)
                : new RecordBatchBuilder(expectedBytes);
        for (PlainRecord record : records.getRecordsList()) {
            add(batch, record, nowMillis);
        }
        return Payload.wrap(batch.build(producerId, epoch, sequence));
    }

    private static void checkCounts(PlainRecords records) throws InvalidRequestException {
        if (records.getRecordsCount() == 0) {
            throw new InvalidRequestException("records", "at least one, was empty");
        }
        int count = 0;
        for (PlainRecord record : records.getRecordsList()) {
            if (record.getHeadersCount() > RecordBatch.MAX_HEADERS) {
                throw new InvalidRequestException(
                        "headers",
                        "at most " + RecordBatch.MAX_HEADERS + " in a record, were " + record.getHeadersCount());
            }
            count += 1 + record.getHeadersCount();
        }
        if (count > MAX_RECORDS_AND_HEADERS) {
            throw new InvalidRequestException(
                    "records",
                    "at most " + MAX_RECORDS_AND_HEADERS + " records and headers together, were " + count
                            + "; send them in several requests");
        }
    }

    private static void checkProducer(PlainRecords records) throws InvalidRequestException {
        int epoch = Requests.count("producer_epoch", records.getProducerEpoch());
        long sequence = Requests.number("base_sequence", records.getBaseSequence());
        long maxSequence = Long.MAX_VALUE - records.getRecordsCount();
        if (sequence > maxSequence) {
            throw new InvalidRequestException("base_sequence", "at most " + maxSequence + ", was " + sequence);
        }
        if (records.getProducerId() == 0 && (epoch != 0 || sequence != 0)) {
            throw new InvalidRequestException(
                    "producer_id", "an epoch or a sequence needs one, was 0; choose a random number");
        }
    }

    private static void add(RecordBatchBuilder batch, PlainRecord record, long nowMillis)
            throws InvalidRequestException {
        if (record.getNoValue() && !record.getValue().isEmpty()) {
            throw new InvalidRequestException("no_value", "the record has a `value`; set only one of them");
        }
        List<RecordHeader> headers = new ArrayList<>(record.getHeadersCount());
        for (PlainHeader header : record.getHeadersList()) {
            headers.add(new RecordHeader(header.getName(), header.getValue().toByteArray()));
        }
        batch.append(
                record.hasTimestampMs() ? Requests.number("timestamp_ms", record.getTimestampMs()) : nowMillis,
                record.hasKey() ? record.getKey().toByteArray() : null,
                record.getNoValue() ? null : record.getValue().toByteArray(),
                headers);
    }
}
