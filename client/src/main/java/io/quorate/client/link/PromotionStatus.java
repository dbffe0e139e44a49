/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** How far a promotion is. */
public final class PromotionStatus {
    private final List<String> topics;
    private final List<String> obstacles;
    private final boolean done;

    public PromotionStatus(List<String> topics, List<String> obstacles, boolean done) {
        this.topics = List.copyOf(topics);
        this.obstacles = List.copyOf(obstacles);
        this.done = done;
    }

    /** The topics that the request means. */
    public List<String> topics() {
        return topics;
    }

    /** Each names its cure. If there is any, nothing was changed. */
    public List<String> obstacles() {
        return obstacles;
    }

    /** Whether all these topics take appends. */
    public boolean done() {
        return done;
    }
}
