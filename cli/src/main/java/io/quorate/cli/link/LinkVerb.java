/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.link;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ClientVerb;
import io.quorate.cli.base.Confirmation;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.LongSizes;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.TableOutput;
import io.quorate.cli.output.TextBytes;
import io.quorate.cli.output.TextOutput;
import io.quorate.client.QuorateClient;
import io.quorate.client.link.LinkConfig;
import io.quorate.client.link.LinkInfo;
import io.quorate.client.link.LinkPlan;
import io.quorate.node.text.ShellWords;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "link",
        header = "Copy topics from Kafka or another Quorate with equal offsets, to move here or as a standby.",
        synopsisSubcommandLabel = "VERB")
public final class LinkVerb extends VerbGroup {
    public LinkVerb(CliContext context) {
        super(context, "quorate link --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new CreateVerb(context),
                new ListVerb(context),
                new DescribeVerb(context),
                new CopyAccessVerb(context),
                new VerifyVerb(context),
                new FenceVerb(context),
                new PromoteVerb(context),
                new ReverseVerb(context),
                new CopyBackVerb(context),
                new ResumeVerb(context),
                new DeleteVerb(context));
    }

    /** Gives a verb that waits for another cluster a longer {@code --timeout}. */
    static final class LongTimeout implements IDefaultValueProvider {
        @Override
        public @Nullable String defaultValue(ArgSpec argument) {
            return argument instanceof OptionSpec option && option.longestName().equals("--timeout") ? "1m" : null;
        }
    }

    @Command(
            name = "create",
            header = "Start to copy topics, their settings and their groups' offsets.",
            description =
                    "Topics that the source gets later are copied too. Producers of the copies, and members of their groups, wait until the promotion.")
    private static final class CreateVerb extends ClientVerb {
        @Parameters(
                paramLabel = "NAME",
                description = "The name of the source's file in each node's links.sources_dir.")
        private String link = "";

        @Option(names = "--all-topics", description = "All but the internal ones.")
        private boolean all;

        @Option(names = "--topic", paramLabel = "NAME", description = "A topic of the source. Repeatable.")
        private List<String> topics = new ArrayList<>();

        @Option(names = "--prefix", paramLabel = "PREFIX", description = "The topics that begin with this. Repeatable.")
        private List<String> prefixes = new ArrayList<>();

        @Option(names = "--exclude", paramLabel = "NAME", description = "A topic that stays behind. Repeatable.")
        private List<String> excluded = new ArrayList<>();

        @Option(
                names = "--max-rate",
                paramLabel = "SIZE",
                converter = LongSizes.class,
                description = "How much each node may fetch in a second, for example 50MiB. Default: no limit.")
        private long maxRate;

        @Option(names = "--standby", description = "Also keep users and rules equal. The source must be Quorate.")
        private boolean standby;

        @Option(names = "--dry-run", description = "Only show the plan.")
        private boolean dryRun;

        @Mixin
        private final TableOutput output = new TableOutput();

        CreateVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            boolean some = !topics.isEmpty() || !prefixes.isEmpty();
            if (all == some) {
                throw CliException.usage(
                        all ? "--all-topics leaves nothing for --topic or --prefix to add" : "no topic is selected",
                        "give either --all-topics, or --topic and --prefix");
            }
            LinkConfig config = LinkConfig.NONE
                    .withAllTopics(all)
                    .withTopics(topics)
                    .withPrefixes(prefixes)
                    .withExcludedTopics(excluded)
                    .withMaxBytesPerSecond(maxRate)
                    .withStandby(standby);
            LinkPlan plan;
            try (QuorateClient client = connect()) {
                plan = dryRun
                        ? client.links().previewCreate(link, config)
                        : client.links().create(link, config);
            }
            output.print(terminal(), LinkOutput.table(plan), LinkOutput.json(link, plan));
            terminal().flush();
            plan.warnings().forEach(warning -> terminal().error("warning: " + TextBytes.escaped(warning)));
            plan.problems().forEach(problem -> terminal().error("problem: " + TextBytes.escaped(problem)));
            if (!plan.problems().isEmpty() || !(dryRun || plan.created())) {
                throw CliException.precondition(
                        "LINK_PROBLEMS",
                        "link " + link + " cannot be created, because of "
                                + Confirmation.count(plan.problems().size(), "problem"),
                        "each problem names its cure");
            }
            String content = Confirmation.count(plan.topics().size(), "topic") + " and "
                    + Confirmation.count(plan.groups(), "group") + " from cluster "
                    + TextBytes.escaped(plan.sourceClusterId());
            terminal()
                    .error(
                            dryRun
                                    ? "link " + link + " would copy " + content + "; nothing was changed"
                                    : "link " + link + " copies " + content
                                            + terminal()
                                                    .withCommands("; quorate link describe " + ShellWords.name(link)
                                                            + " shows how far"));
            return ExitCode.OK;
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the links, and how far they are.")
    private static final class ListVerb extends ClientVerb {
        @Mixin
        private final TableOutput output = new TableOutput();

        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connect()) {
                List<LinkInfo> links = client.links().list();
                output.print(
                        terminal(),
                        LinkOutput.table(links, Instant.now()),
                        Json.object(
                                "links", links.stream().map(LinkOutput::summary).toList()));
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "describe", header = "Show how far a link has copied each topic, and what holds it back.")
    private static final class DescribeVerb extends ClientVerb {
        @Parameters(paramLabel = "LINK", description = "Its name.")
        private String link = "";

        @Mixin
        private final TableOutput output = new TableOutput();

        DescribeVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connect()) {
                LinkInfo info = client.links().describe(link);
                if (!output.isJson()) {
                    LinkOutput.details(info, Instant.now()).forEach(terminal()::println);
                    terminal().println("");
                }
                output.print(terminal(), LinkOutput.topics(info), LinkOutput.json(info));
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "resume",
            header = "Let a link that a restore has paused follow its source again.",
            description =
                    "The link then deletes the restored records that its source has deleted, and replaces the offsets of the groups.")
    private static final class ResumeVerb extends ClientVerb {
        @Parameters(paramLabel = "LINK", description = "Its name.")
        private String link = "";

        @Mixin
        private final TextOutput output = new TextOutput();

        ResumeVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connectToDestroy()) {
                client.links().resume(link);
            }
            terminal()
                    .println(
                            output.isJson()
                                    ? Json.write(Json.object("resumed", link))
                                    : "link " + link + " is not paused any more");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "delete",
            aliases = "rm",
            header = "Delete a link whose topics are all promoted, and keep those.",
            description =
                    "Afterwards nothing notices a write to the source, and the topics cannot be verified or copied back any more.")
    private static final class DeleteVerb extends ClientVerb {
        @Parameters(paramLabel = "LINK", description = "Its name.")
        private String link = "";

        @Mixin
        private final TextOutput output = new TextOutput();

        DeleteVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connectToDestroy()) {
                if (!client.links().delete(link)) {
                    throw CliException.notFound(
                            "UNKNOWN_LINK", "there is no link " + link, "quorate link list shows the links");
                }
            }
            terminal()
                    .println(
                            output.isJson()
                                    ? Json.write(Json.object("deleted", link))
                                    : "deleted link " + link + "; its topics stay");
            return ExitCode.OK;
        }
    }
}
