/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import io.quorate.cli.local.DevState;

/**
 * The processes of a dev cluster, and the ways to break them. Each fault blocks until it has taken effect, returns a
 * sentence for the user, and refuses with a {@link io.quorate.cli.base.CliException}. Thread-safe.
 */
public interface Faults {
    /** Does not wait for a fault that is under way. */
    DevState state();

    /** The id of the node that is cut off; 0 if there is none. */
    int isolated();

    record Leader(int nodeId, long generation) {}

    Leader leaderOf(String topic, int partition);

    String kill(int node);

    String pause(int node);

    String resume(int node);

    String isolate(int node);

    String heal();

    String restart(int node);
}
