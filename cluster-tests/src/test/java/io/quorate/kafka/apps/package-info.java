/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Do real applications of Kafka keep their records when a node is killed? Each one runs in a process of its own, from the jars that
 * {@code .ci/suite kafka-apps} installs. Start at {@link io.quorate.kafka.apps.WatchedTopic}, which kills the node.
 * {@link io.quorate.kafka.apps.ExactlyOnceRun} also kills the application, within a transaction.
 */
package io.quorate.kafka.apps;
