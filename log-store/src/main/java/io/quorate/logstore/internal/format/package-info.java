/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What are the bytes on disk?
 *
 * <p>Read docs/internals/formats.md first. Then {@link io.quorate.logstore.internal.format.Headers},
 * {@link io.quorate.logstore.internal.format.Segment}, {@link io.quorate.logstore.internal.format.FrameFormat},
 * {@link io.quorate.logstore.internal.format.FrameReader} and
 * {@link io.quorate.logstore.internal.format.HardStateFile}. {@link io.quorate.logstore.internal.format.IndexFile},
 * {@link io.quorate.logstore.internal.format.SnapshotFormat} and
 * {@link io.quorate.logstore.internal.format.SectorChecksums} are the other files of a log.
 */
@NullMarked
package io.quorate.logstore.internal.format;

import org.jspecify.annotations.NullMarked;
