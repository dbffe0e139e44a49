/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.inspection;

import io.quorate.internal.v1.NodeReport;
import io.quorate.node.cluster.report.Load;
import io.quorate.v1.Figures;
import io.quorate.v1.GetHistoryRequest;
import io.quorate.v1.GetHistoryResponse;
import io.quorate.v1.HistoryPoint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The figures of the last six hours, of the cluster and of each node. This node keeps those of its peers too, so that
 * the charts still show a node that has died. Event loop only.
 */
public final class History {
    public static final int STEP_SECONDS = Load.MAX_SECONDS;
    public static final int MAX_POINTS = 6 * 3_600 / STEP_SECONDS;

    private static final int CLUSTER = 0;

    /** The oldest first. Each has the figures by node id. */
    private final ArrayDeque<Map<Integer, HistoryPoint>> steps = new ArrayDeque<>();

    void add(long timeMillis, Map<Integer, NodeReport> reports) {
        Map<Integer, HistoryPoint> step = new TreeMap<>();
        reports.forEach((node, report) -> {
            if (report.hasLoad()) {
                step.put(node, point(timeMillis, Loads.of(List.of(report))));
            }
        });
        if (!step.isEmpty()) {
            step.put(CLUSTER, point(timeMillis, Loads.of(reports.values())));
        }
        steps.add(step);
        if (steps.size() > MAX_POINTS) {
            steps.removeFirst();
        }
    }

    private static HistoryPoint point(long timeMillis, Figures figures) {
        return HistoryPoint.newBuilder()
                .setTimeMs(timeMillis)
                .setFigures(figures)
                .build();
    }

    /** Returns a copy for {@link #select}. */
    List<Map<Integer, HistoryPoint>> steps() {
        return new ArrayList<>(steps);
    }

    /** @param request with its limit set */
    static GetHistoryResponse.Builder select(List<Map<Integer, HistoryPoint>> steps, GetHistoryRequest request) {
        List<HistoryPoint> points = steps.stream()
                .flatMap(step -> Stream.ofNullable(step.get(request.getNodeId())))
                .filter(point -> point.getTimeMs() >= request.getSinceMs())
                .toList();
        int together = Math.max(1, (points.size() + request.getMaxPoints() - 1) / request.getMaxPoints());
        GetHistoryResponse.Builder response =
                GetHistoryResponse.newBuilder().setStepMs(1_000L * STEP_SECONDS * together);
        for (int from = 0; from < points.size(); from += together) {
            List<HistoryPoint> part = points.subList(from, Math.min(points.size(), from + together));
            response.addPoints(point(
                    part.get(part.size() - 1).getTimeMs(),
                    merge(part.stream().map(HistoryPoint::getFigures).toList())));
        }
        return response;
    }

    /** Keeps what an operator looks for: the peaks of latency, and the lows of space and nodes. */
    private static Figures merge(List<Figures> all) {
        Figures.Builder merged = Figures.newBuilder()
                .setAppendRecordsPerSecond(mean(all, Figures::getAppendRecordsPerSecond))
                .setAppendBytesPerSecond(mean(all, Figures::getAppendBytesPerSecond))
                .setReadBytesPerSecond(mean(all, Figures::getReadBytesPerSecond))
                .setRefusalsPerSecond(mean(all, Figures::getRefusalsPerSecond))
                .setElectionsPerSecond(mean(all, Figures::getElectionsPerSecond))
                .setStoredBytes(
                        all.stream().mapToLong(Figures::getStoredBytes).min().orElseThrow())
                .setLeaders(all.stream().mapToInt(Figures::getLeaders).min().orElseThrow())
                .setNodes(all.stream().mapToInt(Figures::getNodes).min().orElseThrow());
        all.stream()
                .filter(Figures::hasAppendP50Ms)
                .mapToDouble(Figures::getAppendP50Ms)
                .max()
                .ifPresent(merged::setAppendP50Ms);
        all.stream()
                .filter(Figures::hasAppendP99Ms)
                .mapToDouble(Figures::getAppendP99Ms)
                .max()
                .ifPresent(merged::setAppendP99Ms);
        all.stream()
                .filter(Figures::hasFlushP99Ms)
                .mapToDouble(Figures::getFlushP99Ms)
                .max()
                .ifPresent(merged::setFlushP99Ms);
        all.stream()
                .filter(Figures::hasDiskFreeBytes)
                .mapToLong(Figures::getDiskFreeBytes)
                .min()
                .ifPresent(merged::setDiskFreeBytes);
        return merged.build();
    }

    private static double mean(List<Figures> all, ToDoubleFunction<Figures> figure) {
        return all.stream().mapToDouble(figure).average().orElseThrow();
    }
}
