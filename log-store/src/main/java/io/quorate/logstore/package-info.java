/* SPDX-License-Identifier: Apache-2.0 */
/**
 * What does a log on disk promise?
 *
 * <p>Read {@link io.quorate.logstore.LogStore} first: it is the contract. Then
 * {@link io.quorate.logstore.DataDirectory}, which holds the logs of a node, {@link io.quorate.logstore.Journal}, which
 * flushes them together,
 * {@link io.quorate.logstore.StorageException} and {@link io.quorate.logstore.Damage} for failures, and
 * {@link io.quorate.logstore.LogInspection} for the log of a stopped node.
 *
 * <p>This package has more than 25 classes because it is the whole public API of the module. Most of them are small
 * records and exceptions.
 */
@NullMarked
package io.quorate.logstore;

import org.jspecify.annotations.NullMarked;
