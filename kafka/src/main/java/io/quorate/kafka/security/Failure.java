/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.kafka.wire.ErrorCodes;
import io.quorate.node.api.Refusal;
import org.apache.kafka.common.protocol.Errors;

/** Why a request about users, rules or quotas was refused, or one part of it, as Kafka's clients are told. */
record Failure(short code, String message) {
    Failure(Errors error, String message) {
        this(error.code(), message);
    }

    static Failure of(Refusal refusal) {
        return new Failure(ErrorCodes.ofCluster(refusal), refusal.message());
    }

    static Failure invalid(String message) {
        return new Failure(Errors.INVALID_REQUEST, message);
    }
}
