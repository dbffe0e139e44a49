/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.copy;

import io.quorate.internal.v1.StoredLinkedTopic;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.Partitions;
import io.quorate.node.replication.link.LinkProgress;
import io.quorate.node.replication.link.LinkStep;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Lets the promoted partitions that this node leads take appends. Each new leader repeats that, also after the link is deleted,
 * because a recovery may have taken the release from the log. Event loop only.
 */
public final class Releases {
    private final Partitions partitions;

    /** Each is empty while its step is under way. */
    private final Map<GroupName, Optional<LinkProgress>> begun = new LinkedHashMap<>();

    public Releases(Partitions partitions) {
        this.partitions = partitions;
    }

    /** Call it at intervals, with the partitions whose promotion is decided. */
    public void follow(Map<GroupName, StoredLinkedTopic> led) {
        begun.keySet().retainAll(led.keySet());
        led.forEach((name, topic) -> {
            if (begun.putIfAbsent(name, Optional.empty()) == null) {
                partitions.link(
                        name,
                        new LinkStep.Release(topic.getGroupId(), topic.getEndOffsets(name.partition())),
                        result -> result.ifOkOrElse(
                                progress -> begun.replace(name, Optional.of(progress)), refusal -> begun.remove(name)));
            }
        });
    }

    public List<PartitionReport> reports(Predicate<String> isWantedTopic) {
        List<PartitionReport> reports = new ArrayList<>();
        begun.forEach((name, released) -> released.filter(any -> isWantedTopic.test(name.topic()))
                .ifPresent(progress -> reports.add(new PartitionReport(
                        name.groupId(), progress.generation(), progress.nextOffset(), true, false, 0, false, ""))));
        return reports;
    }
}
