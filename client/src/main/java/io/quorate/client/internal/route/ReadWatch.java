/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.route;

/** Notices when a reader should leave its node although the connection looks alive. Loop only. */
public interface ReadWatch {
    /**
     * Watches this node, unless one is watched already.
     *
     * @param whenToLeave called once when another node should be asked; the watch has then stopped
     */
    void start(Cluster.Target target, Runnable whenToLeave);

    /** The node has sent something, or nothing is expected of it at the moment. */
    void sign();

    /** The whole node is silent, so the usual patience is too long. */
    default void askNow() {}

    void stop();
}
