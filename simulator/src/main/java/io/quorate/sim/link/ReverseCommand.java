/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.link;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.links.service.LinkApi;
import io.quorate.sim.coverage.RareState;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic;
import io.quorate.v1.PromoteLinkRequest;
import io.quorate.v1.ReverseLinkRequest;
import io.quorate.v1.ReverseLinkResponse;
import io.quorate.v1.UncopiedTopic;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** One run of {@code link reverse}. It repeats the steps that {@code LinkService.ReverseLink} lists, until it is done or interrupted. */
final class ReverseCommand {
    private static final int PAUSE_MILLIS = 150;

    private final Region here;
    private final Region source;
    private final boolean keep;
    private final Consumer<Row> onSaved;
    private final Runnable onDone;
    private final List<UncopiedTopic> kept = new ArrayList<>();
    private boolean isOver;

    /** Why the last step has not finished it. */
    private String reasons = "";

    /** @param here takes the writes afterwards */
    ReverseCommand(Region here, Region source, boolean keep, Consumer<Row> onSaved, Runnable onDone) {
        this.here = here;
        this.source = source;
        this.keep = keep;
        this.onSaved = onSaved;
        this.onDone = onDone;
    }

    void start() {
        here.note("> reverse" + (keep ? " --keep" : ""));
        step();
    }

    /** A request that is under way may still take effect. */
    void interrupt() {
        if (!isOver) {
            here.note("  the reversal is interrupted");
            isOver = true;
        }
    }

    boolean isOver() {
        return isOver;
    }

    String reasons() {
        return reasons;
    }

    private void step() {
        ask(here, Region.description(), link -> {
            ReverseLinkRequest request = ReverseLinkRequest.newBuilder()
                    .setLink(link)
                    .addAllKept(kept)
                    .build();
            this.<ReverseLinkResponse>ask(
                    source,
                    Region.of(LinkApi.class, (links, answer) -> links.reverse(request, answer)),
                    state -> goOn(link, state));
        });
    }

    private void goOn(LinkDescription link, ReverseLinkResponse state) {
        if (state.getDone()) {
            ask(here, Region.deletion(), deleted -> {
                here.note("  the reversal is done");
                here.metIf(!kept.isEmpty(), RareState.REVERSAL_KEPT_RECORDS);
                isOver = true;
                if (deleted) {
                    onDone.run();
                }
            });
        } else if (state.getFenced() && !link.getPromoted()) {
            PromoteLinkRequest.Builder request = PromoteLinkRequest.newBuilder();
            request.getFenceBuilder()
                    .addAllTopics(link.getTopicsList().stream()
                            .map(LinkedTopic::getName)
                            .toList());
            ask(here, Region.promotion(request), promotion -> repeat("promotion " + promotion.getObstaclesList()));
        } else if (state.getUncopiedCount() > 0) {
            save(state.getUncopied(0), 0);
        } else {
            repeat("fence " + state.getObstaclesList());
        }
    }

    private void save(UncopiedTopic topic, int partition) {
        if (partition < topic.getPartitionsCount()) {
            ask(source, ReadLog.of(new TopicPartition(topic.getName(), partition)), log -> {
                log.rows()
                        .tailMap(topic.getPartitions(partition).getFromOffset())
                        .values()
                        .forEach(onSaved);
                save(topic, partition + 1);
            });
        } else if (keep && !kept.contains(topic)) {
            // The node must refuse a topic that may not stay, and name it again.
            kept.add(topic);
            repeat("keep " + topic.getName());
        } else {
            kept.remove(topic);
            this.<Boolean>ask(
                    source,
                    (node, answer) -> node.deleteTopic(topic.getName(), topic.getGroupId(), topic.getFence(), answer),
                    deleted -> {
                        source.cluster.sightings.met(RareState.REVERSAL_COPIED_ANEW);
                        repeat("deleted " + topic.getName());
                    });
        }
    }

    private void repeat(String why) {
        if (!why.equals(reasons)) {
            here.note("  reverse: " + why);
        }
        reasons = why;
        here.after(PAUSE_MILLIS, this::step);
    }

    private <T> void ask(Region region, Region.Request<T> request, Consumer<T> then) {
        if (isOver) {
            return;
        }
        region.ask(
                request,
                result -> result.ifOkOrElse(then, refusal -> {
                    isOver |= refusal.reason() == Reason.UNKNOWN_LINK
                            || refusal.reason() == Reason.CHANGE_REFUSED
                            || refusal.reason() == Reason.LINK_EXISTS;
                    here.metIf(refusal.reason() == Reason.CHANGE_REFUSED, RareState.LINK_COMMAND_REFUSED);
                    repeat(refusal.message());
                }));
    }
}
