/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Moment;
import io.quorate.cli.base.Progress;
import io.quorate.cli.base.Verb;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextOutput;
import io.quorate.internal.v1.RestoreOrder;
import io.quorate.logstore.StorageException;
import io.quorate.logstore.io.Disk;
import io.quorate.logstore.io.NioDisk;
import io.quorate.node.archive.restore.ClusterRestore;
import io.quorate.node.archive.restore.RestoreRequest;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.config.ConfiguredNode;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.text.PlainName;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        header = "Restore a whole cluster to a time, or fork it.",
        description = {
            "It writes the data directory of one node. The others start on empty directories, and copy their replicas from it.",
            "It prints its plan first, stops for a choice if records would be lost, and only reads the archive. After an interruption, the same command finishes it.",
            "A node's configuration, from --config or the environment, gives the defaults."
        })
final class RestoreVerb extends Verb {
    @Mixin
    private final BucketOptions bucket = new BucketOptions();

    @Parameters(index = "1", arity = "0..1", paramLabel = "DIR", description = "Empty or new. Default: data.dir.")
    private @Nullable Path directory;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "Such as 2026-03-01T12:00:00Z or 15m. Default: that of the last receipt.")
    private @Nullable String at;

    @Option(
            names = "--nodes",
            paramLabel = "ID",
            split = ",",
            description = "The new nodes; the first gets DIR. Default: cluster.nodes, or else those of the source.")
    private @Nullable List<Integer> nodes;

    @Option(
            names = "--cluster-id",
            paramLabel = "NEW",
            description = "Another id than the source's makes a fork, which can run beside it. Default: cluster.id.")
    private @Nullable String clusterId;

    @Option(
            names = "--source",
            paramLabel = "ID",
            description = "The cluster or folder to restore. Default: the same cluster, or the only one.")
    private @Nullable String source;

    @Mixin
    private final UsersOption users = new UsersOption();

    @Option(names = "--lift-retention", description = "Remove each retention.ms that would delete restored records.")
    private boolean liftsRetention;

    @Option(
            names = "--apply-retention",
            description = "Keep each retention.ms, and let it delete restored records at once.")
    private boolean appliesRetention;

    @Mixin
    private final ReachOptions reach = new ReachOptions();

    @Option(names = "--dry-run", description = "Only print the plan.")
    private boolean dryRun;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TextOutput output = new TextOutput();

    RestoreVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        ConfiguredNode node = bucket.node(context);
        RestoreRequest request = requestFor(node);
        Path path = context.workingDirectory()
                .resolve(Optional.ofNullable(directory)
                        .or(node::directory)
                        .orElseThrow(() -> CliException.usage(
                                "no data directory is named",
                                "give URL and DIR, or --config with the configuration of a node")))
                .toAbsolutePath()
                .normalize();
        try {
            return bucket.with(context, opened -> restore(opened, path, request));
        } catch (RecoveryRefusedException e) {
            throw new CliException(ExitCode.PRECONDITION, "CHANGE_REFUSED", e.getMessage(), e.cure(), e);
        } catch (StorageException e) {
            throw CliException.ofDataDirectory(e, "the disk must work and have room; then repeat the command");
        }
    }

    private RestoreRequest requestFor(ConfiguredNode node) {
        if (liftsRetention && appliesRetention) {
            throw CliException.usage("--lift-retention and --apply-retention exclude each other", "give one of them");
        }
        if (clusterId != null && !PlainName.FORM.matcher(clusterId).matches()) {
            throw CliException.usage("--cluster-id \"" + clusterId + "\" is no name", "write " + PlainName.LIMITS);
        }
        try {
            return new RestoreRequest(
                    Optional.ofNullable(source),
                    Optional.ofNullable(at).map(RestoreVerb::timeOf),
                    nodes == null ? node.nodeIds() : nodes,
                    Optional.ofNullable(clusterId).or(node::clusterId),
                    liftsRetention,
                    reach.reach(),
                    users.folder());
        } catch (IllegalArgumentException e) {
            throw CliException.usage(String.valueOf(e.getMessage()), "write the ids with commas, such as 1,2,3");
        }
    }

    static RestoreRequest.Time timeOf(String text) {
        try {
            Instant time =
                    Moment.parse(text, Instant.now(), ZoneId.systemDefault()).instant();
            return new RestoreRequest.Time(time.toEpochMilli(), text);
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw CliException.usage("--at \"" + text + "\" " + e.getMessage(), "quorate archive list shows the times");
        }
    }

    private int restore(Bucket opened, Path path, RestoreRequest request) {
        Disk disk = new NioDisk();
        Optional<RestoreOrder> finished = ClusterRestore.finished(disk, path, opened, request);
        if (finished.isPresent()) {
            return end(
                    RestorePlanText.json(finished.get()),
                    "already",
                    path + " was restored already, to "
                            + RestorePlanText.time(finished.get().getAtMs()));
        }
        long now = System.currentTimeMillis();
        ClusterRestore restore = ClusterRestore.plan(disk, path, opened, request, new Threads(), now);
        List<OpenChoice> choices = OpenChoice.allOf(restore, request, appliesRetention);
        RestorePlanText plan = new RestorePlanText(restore, opened.url(), path, request.liftsRetention(), choices, now);
        if (!output.isJson()) {
            plan.lines().forEach(terminal()::println);
            terminal().flush();
        }
        if (dryRun) {
            plan.warnings().forEach(warning -> terminal().error("warning: " + warning));
            return end(plan.json(), "planned", "nothing was changed");
        }
        if (!choices.isEmpty()) {
            throw OpenChoice.refusal(choices);
        }
        confirmation.require(terminal(), plan.warnings());
        AtomicLong copied = new AtomicLong();
        try (Progress progress = new Progress(terminal(), () -> plan.progress(copied.get()))) {
            restore.run(new SecureRandom().nextLong(), System.currentTimeMillis(), bytes -> {
                copied.addAndGet(bytes);
                progress.tick();
            });
        }
        return end(plan.json(), "restored", "restored; " + plan.nextSteps());
    }

    private int end(Map<String, Object> json, String result, String sentence) {
        json.put("result", result);
        terminal().println(output.isJson() ? Json.write(json) : sentence);
        return ExitCode.OK;
    }
}
