/* SPDX-License-Identifier: Apache-2.0 */

/**
 * What are the bytes of a record batch?
 *
 * <p>Read {@link io.quorate.wire.BatchHeader} and {@link io.quorate.wire.RecordBatch} for the format. Then
 * {@link io.quorate.wire.RecordBatchBuilder} writes it, and {@link io.quorate.wire.RecordCursor} reads it.
 * {@link io.quorate.wire.BatchCompressor} decides which batches are compressed, and each {@code Codec} adapts one
 * library. {@link io.quorate.wire.Version1Pieces} serves readers that know only version 1, and
 * {@link io.quorate.wire.BatchFilter} drops records for compaction.
 *
 * <p>This package has more than 25 classes because the codecs and the layouts of the headers are hidden in it.
 */
@NullMarked
package io.quorate.wire;

import org.jspecify.annotations.NullMarked;
