/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.records;

import io.quorate.kafka.wire.ErrorCodes;
import io.quorate.kafka.wire.Request;
import io.quorate.node.api.Result;
import io.quorate.node.door.access.Actions;
import java.security.SecureRandom;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Gives an idempotent producer its id. The id is random, so any node answers alone and stores nothing. */
final class InitProducerId {
    private final SecureRandom random = new SecureRandom();

    void serve(Request<InitProducerIdRequestData> request) {
        String transactionalId = request.body().transactionalId();
        if (transactionalId != null && !transactionalId.isEmpty()) {
            // FindCoordinator has told the reason. This response has no text, and no client retries this error.
            request.answer(refusal(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
            return;
        }
        request.<Long>enter(
                Actions.INIT_PRODUCER_ID,
                (grant, answer) -> answer.accept(new Result.Ok<>(random.nextLong(1, Long.MAX_VALUE))),
                result -> result.ifOkOrElse(
                        id -> request.answer(new InitProducerIdResponseData().setProducerId(id)),
                        refused -> request.answer(refusal(
                                refused.retryMayHelp(true)
                                        ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                                        : ErrorCodes.ofCluster(refused)))));
    }

    private static InitProducerIdResponseData refusal(Errors error) {
        return new InitProducerIdResponseData()
                .setErrorCode(error.code())
                .setProducerId(-1)
                .setProducerEpoch((short) -1);
    }
}
