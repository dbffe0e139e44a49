/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.recovery;

import io.quorate.internal.v1.MemberDisk;
import io.quorate.internal.v1.StoredLife;
import io.quorate.internal.v1.SurveyedLog;
import io.quorate.internal.v1.SurveyedPeer;
import io.quorate.internal.v1.SurvivorReport;
import io.quorate.node.cluster.admission.LifeCodec;
import io.quorate.node.seam.Life;
import io.quorate.raft.log.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The reports from which a plan is made, checked against each other. */
final class Survivors {
    private final SortedMap<NodeId, SurvivorReport> reports = new TreeMap<>();
    private final SortedMap<Long, List<Copies.Copy>> copies = new TreeMap<>();
    private final StoredLife latest;

    /** @throws RecoveryRefusedException if the reports do not belong together */
    Survivors(List<SurvivorReport> all) {
        latest = all.stream()
                .map(SurvivorReport::getLife)
                .max(Comparator.comparingLong(stored -> stored.getLife().getSinceMs()))
                .orElseThrow();
        all.forEach(report -> add(report, all.get(0)));
        reports.forEach((node, report) -> {
            boolean trusted = !knowOfAnotherLife() && !report.getDoubtful() && !isOutdated(report);
            for (SurveyedLog log : report.getLogsList()) {
                copies.computeIfAbsent(log.getGroupId(), first -> new ArrayList<>())
                        .add(new Copies.Copy(node, log, trusted));
            }
        });
    }

    private void add(SurvivorReport report, SurvivorReport first) {
        int node = report.getNode().getNodeId();
        if (!report.getClusterId().equals(first.getClusterId())) {
            throw new RecoveryRefusedException(
                    "node " + node + " belongs to cluster '" + report.getClusterId() + "', node "
                            + first.getNode().getNodeId() + " to cluster '" + first.getClusterId() + "'",
                    "give only the reports of one cluster");
        }
        // Two lives meet if a plan was applied to some survivors, and then had to be made again.
        long life = report.getLife().getLife().getId();
        if (life != latest.getLife().getId()
                && !(latest.hasPrevious() && life == latest.getPrevious().getId())) {
            throw new RecoveryRefusedException(
                    "the directory of node " + node + " is from before an earlier recovery or restore",
                    "leave its report out, and name it in --gone");
        }
        if (reports.put(new NodeId(node), report) != null) {
            throw new RecoveryRefusedException(
                    "there are two reports of node " + node, "give only the one of its newest directory");
        }
    }

    /** Whether another survivor has seen a later start or a later disk of the node. */
    private boolean isOutdated(SurvivorReport report) {
        MemberDisk own = report.getNode();
        return peers().filter(peer -> peer.getNode().getNodeId() == own.getNodeId())
                .anyMatch(peer -> {
                    MemberDisk seen = peer.getNode();
                    if (seen.getDiskId() != own.getDiskId()) {
                        return seen.getDiskId() != 0 && seen.getAdmission() >= own.getAdmission();
                    }
                    return peer.getStart() > report.getStart()
                            || peer.getStart() == report.getStart() && peer.getRenewal() > report.getRenewal();
                });
    }

    boolean knowOfAnotherLife() {
        return areSuperseded()
                || reports.values().stream()
                        .anyMatch(report -> report.getLife().getLife().getId()
                                != latest.getLife().getId());
    }

    /** Whether the cluster has gone on in a later life than that of any survivor. */
    boolean areSuperseded() {
        return reports.values().stream()
                .map(SurvivorReport::getLife)
                .anyMatch(stored -> stored.getSupersededBy() != 0
                        && stored.getLife().getId() == latest.getLife().getId());
    }

    SortedMap<NodeId, SurvivorReport> reports() {
        return reports;
    }

    Life life() {
        return LifeCodec.decode(latest.getLife());
    }

    List<Copies.Copy> copiesOf(long groupId) {
        return copies.getOrDefault(groupId, List.of());
    }

    Stream<SurveyedLog> logs() {
        return reports.values().stream().flatMap(report -> report.getLogsList().stream());
    }

    /** All that the survivors have recorded of any node, themselves included. */
    Stream<SurveyedPeer> peers() {
        return reports.values().stream()
                .flatMap(report -> Stream.of(
                        List.of(SurveyedPeer.newBuilder()
                                .setNode(report.getNode())
                                .build()),
                        report.getPeersList(),
                        report.getRegistry().getNodesList()))
                .flatMap(List::stream);
    }
}
