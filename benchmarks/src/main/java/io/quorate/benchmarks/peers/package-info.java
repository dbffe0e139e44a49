/* SPDX-License-Identifier: Apache-2.0 */

/**
 * How fast is Quorate beside other logs, under the same load? Begin with {@code Comparison}, then read {@code Trial}
 * and {@code Load}. Each log is a {@code Contender}.
 *
 * <p>{@link io.quorate.benchmarks.peers.CodecComparison} compares the compression codecs on the same kind of cluster.
 * {@link io.quorate.benchmarks.peers.PartitionComparison} compares the logs over many partitions.
 */
@NullMarked
package io.quorate.benchmarks.peers;

import org.jspecify.annotations.NullMarked;
