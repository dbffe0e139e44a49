/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.Consistency;
import io.quorate.v1.SearchRequest;

/** A search whose fields have been checked, with the defaults filled in. Any thread. */
record Query(
        SearchRequest request,
        RecordFilter filter,
        ReadConsistency consistency,
        int limit,
        long maxValueBytes,
        int maxScanBytes,
        int maxScanMillis) {
    private static final int DEFAULT_LIMIT = 100;
    private static final int MAX_LIMIT = 1_000;
    private static final int MAX_SCAN_BYTES = 64 << 20;
    private static final int MAX_SCAN_MILLIS = 5_000;

    static Query of(SearchRequest request) throws InvalidRequestException {
        Requests.number("offset", request.getOffset());
        Requests.number("append_time_ms", request.getAppendTimeMs());
        Requests.number("timestamp_ms", request.getTimestampMs());
        return new Query(
                request,
                new RecordFilter(request),
                request.getConsistency() == Consistency.CONSISTENCY_UNSPECIFIED
                        ? ReadConsistency.LINEARIZABLE_ANY_REPLICA
                        : ReadRequests.withoutSession(request.getConsistency()),
                bounded("limit", request.getLimit(), DEFAULT_LIMIT, MAX_LIMIT),
                request.hasMaxValueBytes() ? Integer.toUnsignedLong(request.getMaxValueBytes()) : Long.MAX_VALUE,
                bounded("max_scan_bytes", request.getMaxScanBytes(), MAX_SCAN_BYTES, MAX_SCAN_BYTES),
                bounded("max_scan_ms", request.getMaxScanMs(), MAX_SCAN_MILLIS, MAX_SCAN_MILLIS));
    }

    private static int bounded(String field, int unsigned, int usual, int max) throws InvalidRequestException {
        if (unsigned < 0 || unsigned > max) {
            throw new InvalidRequestException(
                    field,
                    "at most " + max + ", was " + Integer.toUnsignedString(unsigned)
                            + "; get the rest with the answer's cursor");
        }
        return unsigned == 0 ? usual : unsigned;
    }

    Freshness freshness(ReadConsistency level) {
        return Freshness.of(level).withCommitted(committed());
    }

    boolean committed() {
        return ReadRequests.committed(request.hasCommitted(), request.getCommitted());
    }

    boolean backwards() {
        return request.getBackwards();
    }
}
