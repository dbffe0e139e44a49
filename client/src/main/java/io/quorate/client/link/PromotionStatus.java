/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.link;

import java.util.List;

/** How far a promotion is. */
public final class PromotionStatus {
    private final List<String> topics;
    private final List<String> obstacles;
    private final List<String> risks;
    private final boolean done;

    public PromotionStatus(List<String> topics, List<String> obstacles, List<String> risks, boolean done) {
        this.topics = List.copyOf(topics);
        this.obstacles = List.copyOf(obstacles);
        this.risks = List.copyOf(risks);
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

    /** What a forced promotion may lose. */
    public List<String> risks() {
        return risks;
    }

    /** Whether all these topics take appends. */
    public boolean done() {
        return done;
    }
}
