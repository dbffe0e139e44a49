/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.GroupApi;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.coordinator.CoordinatorReplica;
import io.quorate.node.cluster.coordinator.GroupReports;
import io.quorate.node.cluster.coordinator.GroupSettings;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.replication.hosting.LocalReplicas;
import io.quorate.node.replication.replica.ReplicaContext;
import java.util.SortedMap;
import java.util.TreeMap;

/** The parts of a node that serve consumer groups. They do nothing until a group is used. Event loop only. */
public final class ConsumerGroups {
    private final LocalLeaders local;
    private final Attempts attempts;
    private final LagSurvey survey;
    private final OffsetRewind rewind;
    private final GroupApi api;

    /** @param address where clients reach this node */
    public ConsumerGroups(
            ReplicaContext node,
            String address,
            GroupSettings settings,
            MetadataService metadata,
            LocalReplicas replicas,
            TopicCatalog catalog,
            Questions questions,
            KnownBreaks breaks) {
        local = new LocalLeaders(node, metadata, replicas, catalog, settings);
        local.register(questions);
        attempts = new Attempts(node.loop(), node.observer());
        OffsetFinder finder = new OffsetFinder(node.loop(), node.locator(), catalog, questions);
        survey = new LagSurvey(node.loop(), local, catalog, finder, node.observer());
        rewind = new OffsetRewind(breaks, catalog, node.features());
        api = new GroupRequests(
                node,
                address,
                settings,
                catalog,
                new Coordinators(metadata, local, questions),
                attempts,
                finder,
                rewind);
    }

    /** Returns the partition of the internal topic that stores a group. */
    public static int partitionOf(String group, int partitions) {
        return Coordinators.partitionOf(group, partitions);
    }

    public GroupApi api() {
        return api;
    }

    /** Returns the coordinators on this node by their partition, to be read without asking a majority. */
    public SortedMap<Integer, GroupReports> coordinators() {
        SortedMap<Integer, GroupReports> led = new TreeMap<>();
        for (CoordinatorReplica replica : local.replicas()) {
            replica.coordinator()
                    .ifOkOrElse(
                            found -> led.put(replica.replica().name().partition(), found.unconfirmed()),
                            elsewhere -> {});
        }
        return led;
    }

    public void onRegistryChanged() {
        local.replicas().forEach(CoordinatorReplica::onRegistryChanged);
    }

    /** Call at intervals. Checks the offsets against breaks, and renews the metrics. */
    public void housekeep() {
        local.replicas().forEach(replica -> replica.coordinator().ifOkOrElse(rewind::housekeep, elsewhere -> {}));
        survey.run();
    }

    /** From now on, requests are refused. */
    public void stop() {
        attempts.stop();
    }
}
