/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.support;

import io.quorate.node.api.NodeApi;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.seam.EventLoop;
import io.quorate.node.server.metrics.MetricsText;
import io.quorate.node.server.metrics.NodeMetrics;
import io.quorate.v1.GetProcessReportResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the report on this node's process. Calls that overlap share one report, and its memory. Event loop only. */
public final class ProcessReports {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessReports.class);

    /** For each text. The log has a lower limit of its own. */
    private static final int MAX_CHARS = 1 << 20;

    private final int nodeId;
    private final EventLoop loop;
    private final Executor worker;
    private final Supplier<NodeApi> api;
    private final Optional<NodeMetrics> metrics;
    private Optional<CompletableFuture<GetProcessReportResponse>> underWay = Optional.empty();

    /** @param metrics empty if the node counts nothing */
    public ProcessReports(
            int nodeId, EventLoop loop, Executor worker, Supplier<NodeApi> api, Optional<NodeMetrics> metrics) {
        this.nodeId = nodeId;
        this.loop = loop;
        this.worker = worker;
        this.api = api;
        this.metrics = metrics;
    }

    public void make(Consumer<Result<GetProcessReportResponse>> answer) {
        CompletableFuture<GetProcessReportResponse> report = underWay.orElseGet(this::begin);
        underWay = Optional.of(report);
        var _ = report.whenComplete((made, bug) -> loop.execute(() -> {
            underWay = underWay.filter(next -> !next.isDone());
            answer.accept(bug == null ? new Result.Ok<>(made) : failed(bug));
        }));
    }

    private CompletableFuture<GetProcessReportResponse> begin() {
        Supplier<String> scrape = metrics.map(this::prepareScrape).orElse(MetricsText::ofProcess);
        return CompletableFuture.supplyAsync(
                () -> GetProcessReportResponse.newBuilder()
                        .setNodeId(nodeId)
                        .setMetrics(cut(scrape.get()))
                        .setThreads(cut(ThreadStacks.text(MAX_CHARS)))
                        .setLog(RecentLog.OF_PROCESS.text())
                        .setLimits(cut(ProcessLimits.text()))
                        .build(),
                worker);
    }

    private Supplier<String> prepareScrape(NodeMetrics counted) {
        var prepared = counted.prepareScrape(api.get());
        return () -> MetricsText.of(prepared.get()).toStringUtf8();
    }

    private static String cut(String text) {
        return text.length() <= MAX_CHARS
                ? text
                : text.substring(0, text.lastIndexOf('\n', MAX_CHARS) + 1) + "# cut at " + MAX_CHARS + " characters\n";
    }

    private static Result<GetProcessReportResponse> failed(Throwable bug) {
        LOG.error("the report on the process has failed", bug);
        return new Result.Refused<>(Refusal.of(Refusal.Reason.INTERNAL, "the report has failed; the log says why"));
    }
}
