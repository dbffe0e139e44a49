/* SPDX-License-Identifier: Apache-2.0 */

/** How fast does a link copy from Kafka, beside MirrorMaker 2? Begin with {@code LinkComparison}, then read {@code CopiedTopic}. */
@NullMarked
package io.quorate.benchmarks.links;

import org.jspecify.annotations.NullMarked;
