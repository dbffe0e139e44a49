/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does an application test itself against a cluster that fails?
 *
 * <p>Start with {@link io.quorate.testkit.TestCluster} and {@link io.quorate.testkit.TestNode}.
 * {@link io.quorate.testkit.WithQuorate} gives them to JUnit tests. The faults are made by {@code Relay} for the
 * network, {@code NodeRun} for threads, and {@code RevocableDisk} for files.
 */
@NullMarked
package io.quorate.testkit;

import org.jspecify.annotations.NullMarked;
