/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The objects of one request.
 *
 * @param heapBytes their memory, with that of the frame
 * @param elements of all lists
 */
record ParsedRequest(RequestHeaderData header, ApiMessage body, long heapBytes, int elements) {
    /** All later headers begin with the same fields. */
    private static final short OLDEST_HEADER = 1;

    /** An ApiVersions request in an unknown version counts as an empty one in version 0. Any thread. */
    static ParsedRequest of(Apis.Api<?> api, short version, byte[] frame, int maxFields) {
        RequestReader reader = new RequestReader(frame, maxFields);
        boolean known = api.serves(version);
        RequestHeaderData header = reader.readHeader(known ? api.type().requestHeaderVersion(version) : OLDEST_HEADER);
        ApiMessage body = known ? reader.read(api.type(), version) : api.type().newRequest();
        if (!known) {
            header.setRequestApiVersion((short) 0);
        }
        return new ParsedRequest(header, body, frame.length + reader.heapBytes(), reader.elements());
    }
}
