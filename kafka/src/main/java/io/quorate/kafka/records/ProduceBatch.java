/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.records;

import io.quorate.node.api.TransactionRef;
import io.quorate.raft.log.Payload;
import io.quorate.wire.BatchHeader;
import java.util.Optional;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;

/** One batch of a request, with its place in the response. */
record ProduceBatch(
        Payload payload,
        boolean verified,
        Optional<TransactionRef> transaction,
        ProduceAnswer answer,
        PartitionProduceResponse result) {
    /** The header may not be verified yet. */
    BatchHeader header() {
        return BatchHeader.read(payload.array(), payload.arrayOffset());
    }

    void succeed(long baseOffset, long logStartOffset) {
        result.setBaseOffset(baseOffset).setLogStartOffset(logStartOffset);
        answer.countDown();
    }

    void fail(ProduceFailure failure) {
        answer.fail(result, failure);
        answer.countDown();
    }
}
