/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How do records get to the application?
 *
 * <p>Read {@link io.quorate.client.internal.reader.PartitionFeed} first, which decodes for readers and consumers. Then
 * {@link io.quorate.client.internal.reader.ReadPump}, which fetches, and
 * {@link io.quorate.client.internal.reader.SharedRead}, the one stream to a node.
 * {@link io.quorate.client.internal.reader.Prefetch} explains how memory is bounded.
 */
@NullMarked
package io.quorate.client.internal.reader;

import org.jspecify.annotations.NullMarked;
