/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a node call the source of a link with Kafka's protocol? {@link io.quorate.kafka.source.SourceFile} says where it may
 * connect, and how it logs in. Start at {@code KafkaSource}, which has the thread; {@code FetchedBatches} converts the records.
 */
@NullMarked
package io.quorate.kafka.source;

import org.jspecify.annotations.NullMarked;
