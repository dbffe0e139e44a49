/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.LongSizes;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.client.QuorateClient;
import io.quorate.client.security.NamespaceAdmin;
import io.quorate.client.security.NamespaceAdmin.Limit;
import io.quorate.client.security.NamespaceAdmin.NamespaceInfo;
import io.quorate.client.security.NamespaceChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "namespace",
        header = "Give teams a prefix of names, with limits, defaults and administrators.",
        synopsisSubcommandLabel = "VERB")
public final class NamespaceVerb extends VerbGroup {
    public NamespaceVerb(CliContext context) {
        super(context, "quorate namespace --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(
                new CreateVerb(context),
                new AlterVerb(context),
                new DescribeVerb(context),
                new ListVerb(context),
                new DeleteVerb(context));
    }

    abstract static class RowVerb extends AdminVerb {
        RowVerb(CliContext context) {
            super(context);
        }

        final int show(Function<NamespaceAdmin, NamespaceInfo> call) {
            try (QuorateClient client = connect()) {
                NamespaceInfo row = call.apply(client.namespaces());
                output.print(terminal(), NamespaceOutput.details(row), NamespaceOutput.json(row));
                long needed = (long) Math.max(1, row.defaults().partitions())
                        * Math.max(1, row.defaults().replicationFactor());
                long most = row.limits().getOrDefault(Limit.REPLICAS, Long.MAX_VALUE);
                if (needed > most) {
                    terminal()
                            .error("note: a topic with these defaults needs at least " + needed
                                    + " replicas, and the limit is " + most);
                }
            }
            return ExitCode.OK;
        }
    }

    abstract static class ChangeVerb extends RowVerb {
        NamespaceChange change = NamespaceChange.NONE;

        @Option(
                names = "--default",
                paramLabel = "NAME=VALUE",
                description = "A setting for new topics, such as retention.ms=7d; NAME= removes it. Repeatable.")
        private Map<String, String> settings = new LinkedHashMap<>();

        @Option(
                names = "--administrator",
                paramLabel = "USER",
                description = "A user or role that manages the namespace. Repeatable.")
        private List<String> administrators = new ArrayList<>();

        @Option(
                names = "--max-replicas",
                paramLabel = "N",
                description = "The partitions of all its topics, each counted with its replicas.")
        private @Nullable Long replicas;

        @Option(
                names = "--max-stored-bytes",
                paramLabel = "SIZE",
                converter = LongSizes.class,
                description =
                        "On the disks of all replicas, for example 500GiB; the archive does not count. Appends under way may pass it.")
        private @Nullable Long storedBytes;

        @Option(
                names = "--max-groups",
                paramLabel = "N",
                description = "Consumer groups. Requests under way may pass this limit and the next two.")
        private @Nullable Long groups;

        @Option(names = "--max-offsets", paramLabel = "N", description = "The committed offsets of all its groups.")
        private @Nullable Long offsets;

        @Option(names = "--max-transactional-ids", paramLabel = "N", description = "Transactional ids.")
        private @Nullable Long transactionalIds;

        @Option(names = "--max-users", paramLabel = "N", description = "Users whose names begin with the prefix.")
        private @Nullable Long users;

        @Option(names = "--max-tokens", paramLabel = "N", description = "The valid tokens of these users.")
        private @Nullable Long tokens;

        @Option(names = "--max-rules", paramLabel = "N", description = "Rules about its names, for any user.")
        private @Nullable Long rules;

        @Option(names = "--max-queues", paramLabel = "N", description = "Queues.")
        private @Nullable Long queues;

        @Option(
                names = "--max-queue-rows",
                paramLabel = "N",
                description =
                        "Running, delayed and dead records of its queues, beyond 32 for each queue and partition.")
        private @Nullable Long queueRows;

        @Option(names = "--default-partitions", paramLabel = "N", description = "For new topics.")
        private @Nullable Integer partitions;

        @Option(names = "--default-replicas", paramLabel = "N", description = "For new topics.")
        private @Nullable Integer replicationFactor;

        ChangeVerb(CliContext context) {
            super(context);
        }

        private void limit(Limit limit, @Nullable Long most) {
            change = most == null ? change : change.withLimit(limit, most);
        }

        final NamespaceChange named() {
            limit(Limit.REPLICAS, replicas);
            limit(Limit.STORED_BYTES, storedBytes);
            limit(Limit.GROUPS, groups);
            limit(Limit.OFFSETS, offsets);
            limit(Limit.TRANSACTIONAL_IDS, transactionalIds);
            limit(Limit.USERS, users);
            limit(Limit.TOKENS, tokens);
            limit(Limit.RULES, rules);
            limit(Limit.QUEUES, queues);
            limit(Limit.QUEUE_ROWS, queueRows);
            change = partitions == null ? change : change.withDefaultPartitions(partitions);
            change = replicationFactor == null ? change : change.withDefaultReplicationFactor(replicationFactor);
            settings.forEach((name, value) -> change = change.withDefaultSetting(name, value));
            administrators.forEach(name -> change = change.withAdministrator(name));
            return change;
        }
    }

    @Command(
            name = "create",
            header = "Create a namespace.",
            description =
                    "It covers the topics, groups, transactional ids and users that begin with the prefix, also those that exist. Limits hold for the whole cluster.")
    private static final class CreateVerb extends ChangeVerb {
        @Parameters(paramLabel = "PREFIX", description = "Such as shop. with the dot; it may also end in - or _.")
        private String prefix = "";

        CreateVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return show(namespaces -> namespaces.create(prefix, named()));
        }
    }

    @Command(
            name = "alter",
            header = "Change the limits, defaults or administrators of a namespace.",
            description =
                    "0 removes a limit or default. A lower limit deletes nothing, and existing topics keep their settings.")
    private static final class AlterVerb extends ChangeVerb {
        @Parameters(paramLabel = "NAMESPACE", description = "Its prefix.")
        private String prefix = "";

        @Option(names = "--remove-administrator", paramLabel = "USER", description = "Repeatable.")
        private List<String> removed = new ArrayList<>();

        AlterVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            removed.forEach(name -> change = change.withoutAdministrator(name));
            NamespaceChange all = named();
            if (all.equals(NamespaceChange.NONE)) {
                throw CliException.usage("nothing to change", "for example --max-replicas 90");
            }
            return show(namespaces -> namespaces.alter(prefix, all));
        }
    }

    @Command(name = "describe", header = "Show the limits, usage, defaults and administrators of a namespace.")
    private static final class DescribeVerb extends RowVerb {
        @Parameters(paramLabel = "NAMESPACE", description = "Its prefix.")
        private String prefix = "";

        DescribeVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return show(namespaces -> namespaces.describe(prefix));
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the namespaces with their usage.")
    private static final class ListVerb extends AdminVerb {
        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connect()) {
                return list("namespaces", client.namespaces().list(), NamespaceOutput::table, NamespaceOutput::json);
            }
        }
    }

    @Command(
            name = "delete",
            aliases = "rm",
            header = "Delete a namespace, and keep its topics, groups, users and rules.")
    private static final class DeleteVerb extends AdminVerb {
        @Parameters(paramLabel = "NAMESPACE", description = "Its prefix.")
        private String prefix = "";

        DeleteVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            try (QuorateClient client = connectToDestroy()) {
                if (!client.namespaces().delete(prefix)) {
                    throw notFound(
                            "UNKNOWN_NAMESPACE",
                            "there is no namespace " + prefix,
                            "quorate namespace list shows them");
                }
            }
            return report(
                    "deleted namespace " + prefix + "; its topics, groups, users and rules stay",
                    Json.object("deleted", prefix));
        }
    }
}
