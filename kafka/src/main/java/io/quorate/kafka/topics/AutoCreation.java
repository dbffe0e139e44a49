/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.kafka.wire.Steps;
import io.quorate.node.api.Refusal;
import io.quorate.node.protocol.port.Protocol;
import io.quorate.v1.TopicServiceGrpc;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the topics that a Metadata request names and the cluster lacks. Event loop only. */
final class AutoCreation {
    private static final Logger LOG = LoggerFactory.getLogger(AutoCreation.class);

    /** The client's other requests wait meanwhile. It asks again for the topics that are left. */
    private static final long MAX_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long WARN_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A monitor that reads one of these would otherwise get an empty topic, and report for ever that all is well. */
    private static final Set<String> OF_KAFKA = Set.of("__consumer_offsets", "__transaction_state");

    private static final Refusal NOT_KEPT = Refusal.of(
            Refusal.Reason.INVALID_ARGUMENT,
            "Quorate keeps groups and transactions in no such topic; let the client ask with OffsetFetch or ListTransactions");

    private final Protocol.Host host;
    private long warnedNanos;

    AutoCreation(Protocol.Host host) {
        this.host = host;
        this.warnedNanos = now() - WARN_EVERY_NANOS;
    }

    /** @param onRefused gets each topic that a further request would not create either */
    void create(Lookup lookup, List<String> topics, BiConsumer<String, Errors> onRefused, Runnable then) {
        long deadlineNanos = now() + MAX_NANOS;
        Steps.inTurn(
                lookup.request(),
                topics,
                (topic, next) -> {
                    if (OF_KAFKA.contains(topic)) {
                        note(topic, NOT_KEPT, onRefused);
                        next.run();
                        return;
                    }
                    long leftMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - now());
                    if (leftMillis <= 0) {
                        next.run();
                        return;
                    }
                    host.leader()
                            .call(
                                    lookup.request().caller(),
                                    TopicServiceGrpc.getCreateTopicMethod(),
                                    CreateTopics.withDefaults(
                                                    topic, lookup.topology().settingsFor(topic))
                                            .build(),
                                    leftMillis,
                                    result -> {
                                        result.ifOkOrElse(done -> {}, why -> note(topic, why, onRefused));
                                        next.run();
                                    });
                },
                then);
    }

    private void note(String topic, Refusal why, BiConsumer<String, Errors> onRefused) {
        if (why.reason() == Refusal.Reason.PERMISSION_DENIED) {
            onRefused.accept(topic, Errors.TOPIC_AUTHORIZATION_FAILED);
        } else if (why.reason() != Refusal.Reason.TOPIC_EXISTS && !why.retryMayHelp(true)) {
            onRefused.accept(topic, Errors.UNKNOWN_TOPIC_OR_PARTITION);
            // Metadata has no room for a message.
            if (now() - warnedNanos >= WARN_EVERY_NANOS) {
                warnedNanos = now();
                LOG.warn("topic {} was not created for a Kafka client: {}", topic, why.message());
            }
        }
    }

    private long now() {
        return host.loop().clock().nanoTime();
    }
}
