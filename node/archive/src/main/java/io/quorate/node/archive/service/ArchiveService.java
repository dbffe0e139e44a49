/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.service;

import io.quorate.internal.v1.StoredRestore;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.archive.api.RestoreApi;
import io.quorate.node.archive.api.TopicRestore;
import io.quorate.node.archive.receipts.ArchiveWatch;
import io.quorate.node.archive.receipts.ClusterArchive;
import io.quorate.node.archive.receipts.RemotePacks;
import io.quorate.node.archive.restore.topic.TopicRestores;
import io.quorate.node.cluster.metadata.Change;
import io.quorate.node.cluster.metadata.TopicState;
import io.quorate.node.cluster.report.ReportingService;
import io.quorate.node.cluster.routing.RequestGate;
import io.quorate.node.cluster.service.Backups;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.node.cluster.service.NodeService;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.group.GroupName;
import io.quorate.node.replication.hosting.Origin;
import io.quorate.v1.DescribeClusterResponse;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** The archive and the restores of topics on a node that has a bucket. Event loop only. */
public final class ArchiveService implements ReportingService, Backups, RestoreApi {
    private final RequestGate gate;
    private final ClusterArchive archive;
    private final TopicRestores restores;
    private final ArchiveWatch watch;

    private ArchiveService(NodeContext node, ArchiveSetup setup) {
        gate = new RequestGate(node.loop(), node.metadata());
        archive = new ClusterArchive(node, setup, node.settings().clusterId());
        restores = new TopicRestores(node, archive);
        watch = new ArchiveWatch(node, archive, restores::trouble);
    }

    public static NodeService of(NodeContext node) {
        return node.archive()
                .<NodeService>map(setup -> new ArchiveService(node, setup))
                .orElseGet(() -> new WithoutBucket(new RemotePacks(node.metadata(), node.reports())));
    }

    private record WithoutBucket(RemotePacks packs) implements ReportingService, RestoreApi {
        @Override
        public void describe(DescribeClusterResponse.Builder view) {
            packs.describe(view);
        }

        @Override
        public void restoreTopic(TopicRestore.Request request, Consumer<Result<TopicRestore>> answer) {
            answer.accept(
                    new Result.Refused<>(
                            Refusal.of(
                                    Refusal.Reason.CHANGE_REFUSED,
                                    "this node has no archive; a topic can be restored only if archive.url was set on all nodes before")));
        }
    }

    @Override
    public void describe(DescribeClusterResponse.Builder view) {
        watch.describe(view);
    }

    @Override
    public void restoreTopic(TopicRestore.Request request, Consumer<Result<TopicRestore>> answer) {
        gate.change(answer, () -> restores.restore(request, result -> RequestGate.tell(answer, result)));
    }

    @Override
    public void findArchivedIndex(GroupName group, long wantedIndex, LongConsumer answer) {
        archive.findArchivedIndex(group, wantedIndex, answer);
    }

    @Override
    public void beforeDeletion(String topic, long groupId, Consumer<Change.DeleteTopic> delete) {
        restores.beforeDeletion(topic, groupId, delete);
    }

    @Override
    public Optional<Map<Long, Origin>> originsOf(TopicState topic, StoredRestore restore, Runnable onNews) {
        return restores.origins().of(topic, restore, onNews);
    }

    @Override
    public void onRegistryChanged() {
        archive.onRegistryChanged();
        restores.onRegistryChanged();
    }

    @Override
    public void housekeep() {
        archive.housekeep();
        watch.look();
    }

    @Override
    public void stop() {
        gate.shutDown();
        archive.stop();
    }
}
