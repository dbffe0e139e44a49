/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

/** A client has sent bytes that the node cannot answer. Kafka's protocol has no refusal for them but to disconnect. */
final class BadFrameException extends RuntimeException {
    /** @param why for the node's log; it names limit, value and cure */
    BadFrameException(String why) {
        super(why, null, false, false);
    }
}
