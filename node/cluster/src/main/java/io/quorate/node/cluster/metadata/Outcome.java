/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.queue.QueueDefinition;
import java.util.Optional;

/** The result of applying a {@link Change}. It is the same on every node. */
public sealed interface Outcome {
    record TopicChanged(TopicState topic) implements Outcome {}

    record TopicDeleted(TopicState topic) implements Outcome {}

    record NodeChanged(NodeRecord node) implements Outcome {}

    record SettingsChanged() implements Outcome {}

    record MaintenanceChanged() implements Outcome {}

    record Recovered() implements Outcome {}

    record ArchiveChanged() implements Outcome {}

    record LinksChanged() implements Outcome {}

    /** @param defined the queue that was created, altered or reset */
    record QueuesChanged(Optional<QueueDefinition> defined) implements Outcome {}

    /** @param level the feature level after the change */
    record FeaturesOn(int level) implements Outcome {}

    /** @param things how many users, tokens or rules were changed */
    record AccessChanged(int things) implements Outcome {}

    /** An earlier copy of the request has made the change. */
    record Repeated(String answer) implements Outcome {}

    /** Nothing was changed. */
    record Refused(Refusal refusal) implements Outcome {}
}
