/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does a client change topics and nodes?
 *
 * <p>Read {@link io.quorate.client.internal.admin.ClusterAdmin} first, then
 * {@link io.quorate.client.internal.admin.MetadataRoute}. {@link io.quorate.client.internal.admin.BlockingAdmin} only
 * waits.
 */
@NullMarked
package io.quorate.client.internal.admin;

import org.jspecify.annotations.NullMarked;
