/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.Contexts;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TextBytes;
import io.quorate.cli.output.TextOutput;
import io.quorate.cli.token.SavedLogin;
import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.link.Reversal;
import io.quorate.client.link.ReversalStatus;
import io.quorate.client.link.ReversalStatus.Uncopied;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "reverse",
        header = "Let this cluster take the writes, and turn the link's source into its copy.",
        description =
                "Both clusters must be Quorate, and the source's nodes need a file with the link's name that leads here. The verb fences the source, promotes the link, and creates it in the other direction. It also works after a promotion. If it is interrupted, run it again.",
        defaultValueProvider = LinkVerb.LongTimeout.class)
final class ReverseVerb extends ClientVerb {
    private static final String AGAIN = "the source may be fenced; run the command again to finish the reversal";

    @Parameters(paramLabel = "LINK", description = "Its name.")
    private String link = "";

    @Option(names = "--source-context", paramLabel = "CONTEXT", description = "The source's addresses and login.")
    private @Nullable String sourceContext;

    @Option(
            names = "--source-bootstrap",
            paramLabel = "HOST:PORT[,...]",
            description = "Nodes of the source to ask first.")
    private @Nullable String sourceBootstrap;

    @Option(
            names = "--keep",
            description =
                    "Leave the records that a forced promotion has lost in the source's topics, where that is possible. Default: such a topic is deleted there, and copied anew.")
    private boolean keep;

    @Option(
            names = "--save-in",
            paramLabel = "DIRECTORY",
            defaultValue = "quorate-uncopied",
            description = "Where to save the records that this cluster may lack. Default: ${DEFAULT-VALUE}.")
    private Path directory = Path.of("");

    @Option(names = "--dry-run", description = "Only show what stands in the way of the fence.")
    private boolean dryRun;

    @Option(
            names = "--accept-differences",
            description = "Also promote topics that are halted, or that may differ from the source.")
    private boolean acceptDifferences;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Mixin
    private final TextOutput output = new TextOutput();

    private final List<Uncopied> kept = new ArrayList<>();
    /** These are saved, and the operator has agreed to their deletion. */
    private final Set<Uncopied> confirmed = new HashSet<>();

    private final List<Map<String, Object>> saved = new ArrayList<>();

    ReverseVerb(CliContext context) {
        super(context);
    }

    @Override
    public Integer call() {
        if (sourceContext == null && sourceBootstrap == null) {
            throw CliException.usage("the source is not named", "give --source-context or --source-bootstrap");
        }
        if (!dryRun) {
            destructible();
        }
        Duration requestTimeout = Attempts.requestTimeout(timeout());
        try (QuorateClient here = connect(requestTimeout);
                QuorateClient source = QuorateClient.connect(sourceConfig().withRequestTimeout(requestTimeout))) {
            if (isFinished(here, source)) {
                // A repeated command cannot be told from one on the wrong side, whose script must not go on.
                throw CliException.precondition(
                        "NOTHING_TO_REVERSE",
                        "this cluster takes the writes already, and link " + link
                                + " of the other cluster copies them; nothing was changed",
                        "an earlier run may have finished the reversal; to move the writes to the other cluster,"
                                + " run the command for that one");
            }
            Reversal reversal = Reversal.DEFAULT.withDifferencesAccepted(acceptDifferences);
            // Producers wait from the fence on, so all else must be ready first.
            ReversalStatus preview = new Attempts(terminal(), dryRun ? Duration.ZERO : timeout())
                    .repeat(
                            () -> here.links().previewReverse(link, source.links(), reversal),
                            last -> last.obstacles().isEmpty(),
                            ReversalStatus::obstacles,
                            "this run has changed nothing");
            if (dryRun || !preview.obstacles().isEmpty()) {
                return report(preview);
            }
            LinkInfo info = here.links().describe(link);
            confirmation.require(
                    terminal(),
                    preview.done()
                            ? List.of()
                            : List.of(
                                    "this ends the writes to "
                                            + Confirmation.count(info.topics().size(), "topic") + " of cluster "
                                            + TextBytes.escaped(info.sourceClusterId())
                                            + ", and aborts the transactions that stay open there; its applications must move here"));
            return report(reverse(here, source, reversal));
        }
    }

    /** The options for TLS and the login are those of this cluster. The source has those of its context. */
    private ClientConfig sourceConfig() {
        Bootstrap source = Bootstrap.resolve(sourceBootstrap, sourceContext, context);
        Optional<Path> logins =
                Contexts.loginsDirectory(context).filter(any -> !source.access().hasLogin());
        try {
            List<SavedLogin> found = logins.isEmpty()
                    ? List.of()
                    : SavedLogin.of(logins.get(), source.access().clusterAt(source.addresses()));
            return source.access()
                    .configFor(
                            source.addresses(),
                            found.isEmpty()
                                    ? Optional.empty()
                                    : Optional.of(found.get(0).tokens(terminal()::error)));
        } catch (IOException closed) {
            // The source says whether it needs a login.
            return source.access().configFor(source.addresses());
        }
    }

    /**
     * The last step deletes the link here.
     *
     * @throws CliException if somebody has deleted it before that step
     */
    private boolean isFinished(QuorateClient here, QuorateClient source) {
        if (here.links().list().stream().anyMatch(found -> found.name().equals(link))) {
            return false;
        }
        String own = here.admin().describeCluster().clusterId();
        if (source.links().list().stream()
                .noneMatch(found ->
                        found.name().equals(link) && found.sourceClusterId().equals(own))) {
            return false;
        }
        List<LinkInfo.Topic> topics = source.links().describe(link).topics();
        if (topics.stream().anyMatch(topic -> topic.state() == LinkInfo.State.FENCED)) {
            throw CliException.precondition(
                    "LINK_DELETED",
                    "link " + link + " was deleted here before its reversal was finished, so the source stays fenced",
                    "applications can write here. To let the source follow, first save the records that only it has."
                            + " Then delete the fenced topics, their groups and the link there, and create that link anew."
                            + " A forced promotion there also ends the fence, but then both clusters take writes");
        }
        return topics.stream().noneMatch(Verification::isPromoted);
    }

    private ReversalStatus reverse(QuorateClient here, QuorateClient source, Reversal reversal) {
        OpenTransactions transactions = new OpenTransactions(source, link, terminal());
        while (true) {
            // The time of a save, and of the question after it, does not count.
            ReversalStatus status = new Attempts(terminal(), timeout())
                    .repeat(
                            () -> step(here, source, reversal.withKept(kept), transactions),
                            last -> last.done() || !last.uncopied().isEmpty(),
                            ReversalStatus::obstacles,
                            AGAIN);
            if (status.uncopied().isEmpty()) {
                return status;
            }
            settle(status.uncopied(), here, source);
        }
    }

    private ReversalStatus step(
            QuorateClient here, QuorateClient source, Reversal reversal, OpenTransactions transactions) {
        ReversalStatus status;
        try {
            status = here.links().reverse(link, source.links(), reversal);
        } catch (QuorateException e) {
            // The answer to the last step may have been lost.
            if (e.reason().equals("UNKNOWN_LINK") && isFinished(here, source)) {
                return new ReversalStatus(List.of(), List.of(), true);
            }
            throw e;
        }
        if (!status.obstacles().isEmpty()) {
            transactions.abortStuck();
        }
        return status;
    }

    /**
     * Saves all topics before it deletes any. A save and a question take time, in which a cluster may fail or the fence may end. So
     * a topic is deleted only when the next answer has it unchanged.
     */
    private void settle(List<Uncopied> topics, QuorateClient here, QuorateClient source) {
        if (confirmed.containsAll(topics)) {
            topics.forEach(source.links()::deleteUncopied);
            return;
        }
        UncopiedRecords records =
                new UncopiedRecords(source, here, context.workingDirectory().resolve(directory), timeout());
        List<Uncopied> dropped = new ArrayList<>();
        for (Uncopied topic : topics) {
            boolean isKept = keep && topic.mayStay();
            long count = save(records, topic, isKept);
            if (isKept || (count == 0 && topic.mayStay())) {
                kept.add(topic);
            } else {
                dropped.add(topic);
            }
        }
        confirmation.require(
                terminal(),
                dropped.stream()
                        .map(topic -> "this deletes the topic " + TextBytes.escaped(topic.name())
                                + " at the fenced source, where it may differ from the one here; the source then copies it anew,"
                                + " with default replication and tiering")
                        .toList(),
                "applications can write here, and the source stays fenced until the command is run again");
        confirmed.addAll(dropped);
    }

    private long save(UncopiedRecords records, Uncopied topic, boolean isKept) {
        UncopiedRecords.Saved result;
        try {
            result = records.save(topic, isKept);
        } catch (IOException e) {
            throw new CliException(
                    ExitCode.FAILED,
                    "NOT_SAVED",
                    "the uncopied records of " + topic.name() + " cannot be saved: " + e,
                    "the source stays fenced, and keeps them; run the command again, or with another --save-in",
                    e);
        }
        if (result.records() > 0) {
            saved.add(Json.object(
                    "topic",
                    topic.name(),
                    "records",
                    result.records(),
                    "file",
                    result.file().toString()));
            terminal()
                    .error("saved " + Confirmation.count(result.records(), "record") + " of "
                            + TextBytes.escaped(topic.name()) + " that this cluster may lack in " + result.file());
        }
        return result.records();
    }

    private int report(ReversalStatus status) {
        if (output.isJson()) {
            terminal()
                    .println(Json.write(Json.object(
                            "link", link, "obstacles", status.obstacles(), "saved", saved, "done", status.done())));
        } else if (status.done()) {
            terminal().println("applications can write here, and link " + link + " of the other cluster copies them");
        } else if (dryRun && status.obstacles().isEmpty()) {
            terminal().println("nothing stands in the way of the fence for link " + link + "; nothing was changed");
        } else {
            status.obstacles().forEach(obstacle -> terminal().println("obstacle: " + TextBytes.escaped(obstacle)));
        }
        if (!status.obstacles().isEmpty()) {
            throw CliException.precondition(
                    "NOT_REVERSED",
                    "link " + link + " cannot be reversed yet, because of "
                            + Confirmation.count(status.obstacles().size(), "obstacle"),
                    "each obstacle names its cure" + (dryRun ? "" : "; " + AGAIN));
        }
        if (!status.done() && !dryRun) {
            throw CliException.unavailable(
                    "DEADLINE_EXCEEDED", "the reversal of link " + link + " is not finished yet", AGAIN);
        }
        return ExitCode.OK;
    }
}
