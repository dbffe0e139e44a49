/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.control;

import io.quorate.internal.v1.StoredLink;
import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.internal.v1.StoredLinkedTopic.Stage;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.link.LinkTable;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.links.source.SourceCalls.Ends;
import io.quorate.v1.LinkDescription;
import io.quorate.v1.LinkedTopic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Describes one link as the registry's leader has last seen it. Event loop only. */
final class LinkStatus {
    static final String MISSED = "the source has deleted records before they were copied";

    /** A round that has waited for this long names its reason. */
    private static final long NOTED_WAIT_MILLIS = 5_000;

    private static final long RATE_MILLIS = 5_000;

    private final NodeContext node;

    private Optional<SourceState> source = Optional.empty();
    private Optional<String> sourceTrouble = Optional.empty();
    private List<String> problems = List.of();
    private List<String> groupTroubles = List.of();
    private List<String> awaited = List.of();
    private Copies copies;
    private int groups;
    private long untilMillis;

    /** The group ids of partition 0 of the topics for which {@link #untilMillis} holds. */
    private Set<Long> complete = Set.of();

    private long sampledMillis;
    private long sampledBehind;

    /** How fast the lag falls; 0 if it does not. */
    private double offsetsPerMilli;

    LinkStatus(NodeContext node) {
        this.node = node;
        this.copies = new Copies(node.registry(), Map.of());
    }

    Optional<SourceState> source() {
        return source;
    }

    void onSource(Result<SourceState> result) {
        sourceTrouble = Optional.empty();
        result.ifOkOrElse(
                read -> source = Optional.of(read), refusal -> sourceTrouble = Optional.of(refusal.message()));
    }

    void onSynced(Result<Map<String, String>> result) {
        result.ifOkOrElse(
                left -> problems = List.copyOf(left.values()), refusal -> problems = List.of(refusal.message()));
    }

    void onCopies(Copies reported, List<StoredLinkedTopic> copied) {
        copies = reported;
        long nowMillis = node.time().millis();
        long passedMillis = nowMillis - sampledMillis;
        if (passedMillis >= RATE_MILLIS && source.isPresent()) {
            long behind = behind(copied);
            offsetsPerMilli = sampledMillis > 0 ? Math.max(0, sampledBehind - behind) / (double) passedMillis : 0;
            sampledMillis = nowMillis;
            sampledBehind = behind;
        }
    }

    void onAwaited(List<StoredLinkedTopic> topics, SourceState goal, long waitedMillis) {
        Sentences why = new Sentences();
        for (StoredLinkedTopic topic : topics) {
            for (Copies.Copy copy : copies.of(topic)) {
                goal.endsOf(copy.partition())
                        .ifOkOrElse(
                                ends -> {
                                    if (waitedMillis >= NOTED_WAIT_MILLIS
                                            && copy.trouble().isEmpty()
                                            && !copy.hasReached(ends.highWatermark())) {
                                        why.add(copy.partition(), whyBehind(copy));
                                    }
                                },
                                refusal -> why.add(copy.partition(), refusal.message()));
            }
        }
        awaited = why.toList();
    }

    private String whyBehind(Copies.Copy copy) {
        return endsOf(copy).filter(ends -> copy.hasReached(ends.stableOffset())).isPresent()
                ? "a transaction is open at the source, and the copy waits for its end"
                : "the copy is slower than the source; check the link's rate, the network and the disks";
    }

    void onGroups(int count, List<String> troubles) {
        groups = count;
        groupTroubles = troubles;
    }

    void onCopiedUntil(long millis, Set<Long> topics) {
        untilMillis = millis;
        complete = topics;
    }

    private Optional<Ends> endsOf(Copies.Copy copy) {
        return source.flatMap(known -> known.knownEnds(copy.partition()));
    }

    private long behind(List<StoredLinkedTopic> copied) {
        return copied.stream()
                .flatMap(topic -> copies.of(topic).stream())
                .filter(copy -> copy.report().isPresent())
                .mapToLong(copy -> endsOf(copy)
                        .map(ends ->
                                Math.max(0, ends.highWatermark() - Math.max(ends.startOffset(), copy.nextOffset())))
                        .orElse(0L))
                .sum();
    }

    LinkDescription describe(StoredLink link, List<StoredLinkedTopic> topics) {
        Sentences troubles = new Sentences();
        sourceTrouble.ifPresent(troubles::add);
        Stream.of(problems, groupTroubles, awaited).flatMap(List::stream).forEach(troubles::add);
        List<StoredLinkedTopic> copied =
                topics.stream().filter(LinkTable::isCopied).toList();
        long behind = behind(copied);
        LinkDescription.Builder description = LinkDescription.newBuilder()
                .setName(link.getName())
                .setSourceClusterId(link.getSourceClusterId())
                .setSelection(link.getSelection())
                .setMaxBytesPerSecond(link.getMaxBytesPerSecond())
                .setStandby(link.getStandby())
                .setCopiedUntilMs(untilMillis)
                .setOffsetsBehind(behind)
                .setRemainingMs(offsetsPerMilli > 0 ? (long) (behind / offsetsPerMilli) : 0)
                .setGroups(groups);
        topics.forEach(topic -> description.addTopics(describe(topic, troubles)));
        return description.addAllTroubles(troubles.toList()).build();
    }

    private LinkedTopic describe(StoredLinkedTopic topic, Sentences troubles) {
        LinkedTopic.Builder described =
                LinkedTopic.newBuilder().setName(topic.getTopic()).setState(stateOf(topic));
        boolean isKnown = source.flatMap(known -> known.topic(topic)).isPresent();
        for (Copies.Copy copy : copies.of(topic)) {
            long sourceEnd =
                    endsOf(copy).filter(any -> isKnown).map(Ends::highWatermark).orElse(-1L);
            int number = copy.partition().number();
            if (LinkTable.isCopied(topic)) {
                described
                        .addPartitionsBuilder()
                        .setNextOffset(copy.nextOffset())
                        .setSourceNextOffset(sourceEnd);
                copy.trouble().ifPresent(why -> troubles.add(copy.partition(), why));
                copy.report()
                        .filter(report -> report.missedOffsets() > 0)
                        .ifPresent(any -> troubles.add(copy.partition(), MISSED));
            } else if (number < topic.getEndOffsetsCount()) {
                described
                        .addPartitionsBuilder()
                        .setNextOffset(topic.getEndOffsets(number))
                        .setSourceNextOffset(sourceEnd);
                if (sourceEnd > topic.getEndOffsets(number)) {
                    troubles.add(
                            copy.partition(),
                            "the source has got records after the promotion, which are not copied; find their producer, and move it");
                }
            }
        }
        if (LinkTable.isCopied(topic) && topic.getMayLackTombstones()) {
            troubles.add(Tombstones.warning(topic) + "; `quorate link verify` tells");
        }
        return described.build();
    }

    /** A topic counts as following only if the time holds for it. */
    private LinkedTopic.State stateOf(StoredLinkedTopic topic) {
        if (!LinkTable.isCopied(topic)) {
            return topic.getStage() == Stage.STAGE_PROMOTED
                    ? LinkedTopic.State.STATE_PROMOTED
                    : LinkedTopic.State.STATE_PROMOTING;
        }
        if (copies.isHalted(topic)) {
            return LinkedTopic.State.STATE_HALTED;
        }
        return topic.getStage() == Stage.STAGE_FOLLOWING && (untilMillis == 0 || complete.contains(topic.getGroupId()))
                ? LinkedTopic.State.STATE_FOLLOWING
                : LinkedTopic.State.STATE_COPYING;
    }
}
