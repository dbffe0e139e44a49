/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import io.quorate.node.links.source.SourceCalls;
import io.quorate.node.links.source.SourceProtocol;
import java.nio.file.Path;
import java.time.Duration;

/** Calls the sources of links with Kafka's protocol. Kafka's classes are loaded on the thread of a source. */
public final class KafkaSources implements SourceProtocol {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    @Override
    public SourceCalls open(Path file, String threadName) {
        return KafkaSource.start(file, threadName, CALL_TIMEOUT);
    }
}
