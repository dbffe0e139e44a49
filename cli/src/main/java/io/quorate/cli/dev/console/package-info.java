/* SPDX-License-Identifier: Apache-2.0 */
/**
 * How does the console of a dev cluster outlive the nodes, and break them?
 *
 * <p>Read {@link io.quorate.cli.dev.console.DevConsole} first. It runs the HTTP server of a node in the supervisor, and
 * {@code LiveNode} passes its calls on. {@code FaultRoutes} adds the faults and the {@code NumberedWriter}, whose
 * {@code Ledger} counts lost records.
 */
@NullMarked
package io.quorate.cli.dev.console;

import org.jspecify.annotations.NullMarked;
