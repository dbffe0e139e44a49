/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.consumer;

import io.quorate.client.QuorateException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How far a consumer is in one partition.
 *
 * @param position      the offset of the first record that is not processed; empty until the start is found
 * @param highWatermark the end of the log, as a node last reported it; empty before the first report. While a
 *                      transaction is open, that is its first offset
 * @param staleness     the age of the newest report whose end the position has reached; empty if there is none. Nodes
 *                      report an idle partition every two seconds
 * @param trouble       the reason why the partition cannot be read at the moment
 * @param lag           the number of records that are not processed yet; empty if unknown. Compacted and aborted ones
 *                      count too, but the hole that a restore or a recovery has left does not
 */
public record Progress(
        OptionalLong position,
        OptionalLong highWatermark,
        Optional<Duration> staleness,
        Optional<QuorateException> trouble,
        OptionalLong lag) {}
