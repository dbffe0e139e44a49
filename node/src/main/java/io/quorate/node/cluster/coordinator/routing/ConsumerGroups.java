/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import io.quorate.node.api.GroupApi;
import io.quorate.node.cluster.ask.Questions;
import io.quorate.node.cluster.coordinator.CoordinatorReplica;
import io.quorate.node.cluster.coordinator.GroupSettings;
import io.quorate.node.cluster.coordinator.TopicCatalog;
import io.quorate.node.cluster.metadata.MetadataService;
import io.quorate.node.replication.hosting.LocalReplicas;
import io.quorate.node.replication.replica.ReplicaContext;

/** The parts of a node that serve consumer groups. They do nothing until a group is used. Event loop only. */
public final class ConsumerGroups {
    private final LocalLeaders local;
    private final Attempts attempts;
    private final LagSurvey survey;
    private final GroupApi api;

    /** @param address where clients reach this node */
    public ConsumerGroups(
            ReplicaContext node,
            String address,
            GroupSettings settings,
            MetadataService metadata,
            LocalReplicas replicas,
            TopicCatalog catalog,
            Questions questions) {
        local = new LocalLeaders(node, metadata, replicas, catalog, settings);
        local.register(questions);
        attempts = new Attempts(node.loop(), node.observer());
        OffsetFinder finder = new OffsetFinder(node.loop(), node.locator(), catalog, questions);
        survey = new LagSurvey(node.loop(), local, catalog, finder, node.observer());
        api = new GroupRequests(
                node, address, settings, catalog, new Coordinators(metadata, local, questions), attempts, finder);
    }

    public GroupApi api() {
        return api;
    }

    public void onRegistryChanged() {
        local.replicas().forEach(CoordinatorReplica::onRegistryChanged);
    }

    /** Call at intervals. Renews the metrics. */
    public void housekeep() {
        survey.run();
    }

    /** From now on, requests are refused. */
    public void stop() {
        attempts.stop();
    }
}
