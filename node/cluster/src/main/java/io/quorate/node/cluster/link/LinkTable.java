/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.link;

import io.quorate.internal.v1.ChangeLinksCommand;
import io.quorate.internal.v1.StoredLink;
import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.internal.v1.StoredLinkedTopic.Stage;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.replication.group.UnreadableLogException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * The part of the registry that has the links, and the topics that they have created.
 *
 * <pre>
 *   COPYING ──has caught up──► FOLLOWING ──promotion──► PROMOTING ──all partitions are released──► PROMOTED
 * </pre>
 *
 * <p>A stage never falls, and a promotion may also begin at the first. A topic's record stays for as long as the topic.
 */
public final class LinkTable {
    /** Each link has a thread and its connections on every node. */
    public static final int MAX_LINKS = 16;

    private static final long RETRY_MILLIS = 500;

    private final Map<String, StoredLink> links = new TreeMap<>();
    private final Map<String, StoredLinkedTopic> topics = new TreeMap<>();
    private final ToIntFunction<String> partitionCounts;

    /** @param partitionCounts gives the number of a topic's partitions */
    public LinkTable(ToIntFunction<String> partitionCounts) {
        this.partitionCounts = partitionCounts;
    }

    public List<StoredLink> all() {
        return List.copyOf(links.values());
    }

    public Result<StoredLink> find(String name) {
        StoredLink link = links.get(name);
        return link == null
                ? new Result.Refused<>(Refusal.of(Reason.UNKNOWN_LINK, "there is no link \"" + name + "\"")
                        .with("link", name))
                : new Result.Ok<>(link);
    }

    /** Also those that are promoted, and those whose link is deleted. */
    public List<StoredLinkedTopic> topics() {
        return List.copyOf(topics.values());
    }

    public List<StoredLinkedTopic> topicsOf(String link) {
        return topics.values().stream()
                .filter(topic -> topic.getLink().equals(link))
                .toList();
    }

    public List<StoredLinkedTopic> topicsNamed(Predicate<String> name) {
        return topics.values().stream()
                .filter(topic -> name.test(topic.getTopic()))
                .toList();
    }

    public Optional<StoredLinkedTopic> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    /** Whether the link still fetches the topic. */
    public static boolean isCopied(StoredLinkedTopic topic) {
        return topic.getStageValue() < Stage.STAGE_PROMOTING_VALUE;
    }

    /** True until all partitions of the topic take appends. */
    public boolean isLinked(String topic) {
        return topic(topic)
                .filter(found -> found.getStage() != Stage.STAGE_PROMOTED)
                .isPresent();
    }

    /** Every writer asks. A partition refuses it too, but only once its leader has logged that it follows the link. */
    public Optional<Refusal> whyNotWritable(String topic) {
        return topics.isEmpty()
                ? Optional.empty()
                : topic(topic).filter(LinkTable::isCopied).map(linked -> Refusal.of(
                                Reason.TOPIC_LINKED,
                                "link \"" + linked.getLink() + "\" copies topic \"" + topic
                                        + "\", so only that link changes it until its promotion")
                        .retryAfter(RETRY_MILLIS));
    }

    /** Tiering is this cluster's own. Any other setting is the source's, and may remove records that the source keeps. */
    public static boolean differOnlyInTiering(TopicSettings before, TopicSettings after) {
        return TopicSetting.all().values().stream()
                .filter(setting ->
                        !setting.name().startsWith("remote.") && !setting.name().startsWith("local."))
                .allMatch(setting -> Objects.equals(before.get(setting), after.get(setting)));
    }

    /** Returns why nothing has changed; empty if the command is applied. */
    public Optional<Refusal> apply(ChangeLinksCommand command) {
        return switch (command.getChangeCase()) {
            case CREATE -> create(command.getCreate());
            case DELETE -> delete(command.getDelete());
            case ADVANCE ->
                advance(
                        command.getAdvance().getTopicsList(),
                        command.getAdvance().getPromotedLink());
            case CHANGE_NOT_SET ->
                throw new UnreadableLogException(
                        "a change of links that this release does not know; a newer one wrote it");
        };
    }

    /** Empty if the link can be created, or exists with the same source and options. */
    public Optional<Refusal> whyNotCreated(StoredLink link) {
        StoredLink known = links.get(link.getName());
        if (known != null && !asCreated(known).equals(link)) {
            return Optional.of(Refusal.of(
                            Reason.LINK_EXISTS,
                            "link \"" + link.getName() + "\" exists with another source, other topics or other options")
                    .with("link", link.getName()));
        }
        return known == null && links.size() >= MAX_LINKS
                ? Optional.of(Refusal.of(
                        Reason.LIMIT_REACHED,
                        "the cluster has " + MAX_LINKS + " links, which is the limit; delete a finished one"))
                : Optional.empty();
    }

    /** The link without its progress. */
    public static StoredLink asCreated(StoredLink link) {
        return link.toBuilder().clearFinishedTopics().clearPromoted().build();
    }

    private Optional<Refusal> create(StoredLink link) {
        Optional<Refusal> refusal = whyNotCreated(link);
        if (refusal.isEmpty()) {
            links.putIfAbsent(link.getName(), link);
        }
        return refusal;
    }

    private Optional<Refusal> delete(String name) {
        if (find(name) instanceof Result.Refused<StoredLink> unknown) {
            return Optional.of(unknown.refusal());
        }
        List<StoredLinkedTopic> own = topicsOf(name);
        List<String> unfinished = own.stream()
                .map(StoredLinkedTopic::getTopic)
                .filter(this::isLinked)
                .toList();
        if (!unfinished.isEmpty()) {
            return refused(
                    "link \"" + name + "\" has " + unfinished.size() + " topics that are not promoted, such as \""
                            + unfinished.get(0) + "\"; promote them, or delete the link together with these copies");
        }
        own.forEach(topic ->
                topics.put(topic.getTopic(), topic.toBuilder().clearLink().build()));
        links.remove(name);
        return Optional.empty();
    }

    /** @param promotedLink empty unless a link is promoted as a whole */
    private Optional<Refusal> advance(List<StoredLinkedTopic> wanted, String promotedLink) {
        Set<String> promoted = wanted.stream()
                .filter(next -> !isCopied(next))
                .map(StoredLinkedTopic::getTopic)
                .collect(Collectors.toCollection(TreeSet::new));
        for (StoredLinkedTopic known : topicsOf(promotedLink)) {
            if (isCopied(known) && !promoted.contains(known.getTopic())) {
                return refused("the link has got topic \"" + known.getTopic() + "\" meanwhile");
            }
        }
        for (StoredLinkedTopic next : wanted) {
            StoredLinkedTopic known = topics.get(next.getTopic());
            if (known == null || known.getGroupId() != next.getGroupId()) {
                return refused("topic \"" + next.getTopic() + "\" was deleted meanwhile");
            }
            if (isCopied(known)
                    && !isCopied(next)
                    && next.getEndOffsetsCount() != partitionCounts.applyAsInt(next.getTopic())) {
                return refused("topic \"" + next.getTopic() + "\" has got further partitions meanwhile");
            }
        }
        wanted.forEach(next -> topics.merge(next.getTopic(), next, LinkTable::later));
        links.computeIfPresent(
                promotedLink, (name, link) -> link.toBuilder().setPromoted(true).build());
        return Optional.empty();
    }

    /** The first promotion decides the ends. */
    private static StoredLinkedTopic later(StoredLinkedTopic known, StoredLinkedTopic next) {
        return known.toBuilder()
                .setStageValue(Math.max(known.getStageValue(), next.getStageValue()))
                .addAllEndOffsets(isCopied(known) ? next.getEndOffsetsList() : List.of())
                .setCompleteMs(Math.max(known.getCompleteMs(), next.getCompleteMs()))
                .setMayLackTombstones(known.getMayLackTombstones() || next.getMayLackTombstones())
                .build();
    }

    /** Empty if the link may create this topic. */
    public Optional<Refusal> whyNotAttached(StoredLinkedTopic topic) {
        StoredLink link = links.get(topic.getLink());
        return link == null
                        || link.getPromoted()
                        || link.getFinishedTopicsList().contains(topic.getTopic())
                ? refused("link \"" + topic.getLink() + "\" does not copy topic \"" + topic.getTopic() + "\" any more")
                : Optional.empty();
    }

    /** Empty if the link may alter this topic. After the promotion, the topic's owner decides. */
    public Optional<Refusal> whyNotAltered(StoredLinkedTopic topic) {
        return topic(topic.getTopic())
                        .filter(known -> known.getGroupId() == topic.getGroupId() && isCopied(known))
                        .isPresent()
                ? Optional.empty()
                : refused("topic \"" + topic.getTopic() + "\" was promoted or deleted meanwhile");
    }

    public void attach(StoredLinkedTopic topic) {
        topics.put(topic.getTopic(), topic);
    }

    /** The link copies a deleted topic anew, unless that was promoted. */
    public void onTopicDeleted(String name) {
        StoredLinkedTopic deleted = topics.remove(name);
        if (deleted != null && !isCopied(deleted)) {
            links.computeIfPresent(
                    deleted.getLink(),
                    (key, link) -> link.toBuilder().addFinishedTopics(name).build());
        }
    }

    public void replaceAll(List<StoredLink> allLinks, List<StoredLinkedTopic> allTopics) {
        links.clear();
        topics.clear();
        allLinks.forEach(link -> links.put(link.getName(), link));
        allTopics.forEach(this::attach);
    }

    private static Optional<Refusal> refused(String why) {
        return Optional.of(Refusal.of(Reason.CHANGE_REFUSED, why));
    }
}
