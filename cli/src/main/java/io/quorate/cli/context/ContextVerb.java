/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.context;

import io.quorate.cli.base.Access;
import io.quorate.cli.base.AccessOptions;
import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Contexts;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TableOutput;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "context",
        header = "Save clusters and logins under a name.",
        description = "Contexts are in $QUORATE_CONTEXTS_FILE, else in ~/.config/quorate/contexts.json.",
        synopsisSubcommandLabel = "VERB")
public final class ContextVerb extends VerbGroup {
    public ContextVerb(CliContext context) {
        super(context, "quorate context --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new AddVerb(context), new UseVerb(context), new ListVerb(context), new RemoveVerb(context));
    }

    /** Prints the name of the current context, and a note if something else overrides it. */
    public static void announceCurrent(CliContext context, String name) {
        context.terminal().println("the current context is " + name);
        Bootstrap chosen = Bootstrap.resolve(null, null, context);
        if (!chosen.addresses().equals(Contexts.read(context).get(name).addresses())) {
            context.terminal()
                    .error("note: " + chosen.origin() + " comes first here; --context " + name + " overrides it");
        }
    }

    @Command(
            name = "add",
            header = "Save a cluster and a login, or replace a context.",
            description = "The context has the paths of the files, and never a secret.")
    private static final class AddVerb extends Verb {
        @Parameters(paramLabel = "NAME")
        private String name = "";

        @Option(
                names = {"-b", "--bootstrap"},
                required = true,
                paramLabel = "HOST:PORT[,...]",
                description = "Nodes to ask first.")
        private String bootstrap = "";

        @Option(names = "--use", description = "Make it the current context.")
        private boolean use;

        @ArgGroup(validate = false, heading = AccessOptions.HEADING)
        private AccessOptions access = new AccessOptions();

        AddVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            Contexts.Named added = new Contexts.Named(name, Bootstrap.parse(bootstrap), access.access(context));
            // Mistakes show now, and not in every later command. The password may still be typed then.
            (added.access().lacksPassword() ? added.access().with(Access.Key.PASSWORD, "later") : added.access())
                    .configFor(added.addresses());
            boolean existed = Contexts.read(context).find(name).isPresent();
            Contexts.change(context, contexts -> {
                contexts.put(added);
                if (use) {
                    contexts.use(name);
                }
            });
            terminal().println((existed ? "replaced" : "added") + " context " + name);
            if (use) {
                announceCurrent(context, name);
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "use", header = "Choose the context of commands that name no cluster.")
    private static final class UseVerb extends Verb {
        @Parameters(arity = "0..1", paramLabel = "CONTEXT")
        private String name = "";

        @Option(names = "--none", description = "Have no current context.")
        private boolean none;

        UseVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            if (none != name.isEmpty()) {
                throw CliException.usage("give either a context or --none", "quorate context list shows the contexts");
            }
            if (none) {
                Contexts.change(context, Contexts::useNone);
                terminal().println("there is no current context");
            } else {
                Contexts.change(context, contexts -> contexts.use(name));
                announceCurrent(context, name);
            }
            return ExitCode.OK;
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the contexts.")
    private static final class ListVerb extends Verb {
        @Mixin
        private final TableOutput output = new TableOutput();

        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            Contexts contexts = Contexts.read(context);
            Table table = new Table("CONTEXT", "CURRENT", "BOOTSTRAP", "SETTINGS");
            List<Object> json = new ArrayList<>();
            for (Contexts.Named each : contexts.all()) {
                boolean current = contexts.current().equals(Optional.of(each));
                Map<String, String> settings = each.access().byWord();
                table.row(
                        each.name(),
                        current ? "yes" : "no",
                        String.join(",", each.addresses()),
                        settings.entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")));
                json.add(Json.object(
                        "name", each.name(), "current", current, "bootstrap", each.addresses(), "settings", settings));
            }
            output.print(terminal(), table, Json.object("contexts", json));
            return ExitCode.OK;
        }
    }

    @Command(name = "remove", aliases = "rm", header = "Forget a context. The files that it names stay.")
    private static final class RemoveVerb extends Verb {
        @Parameters(paramLabel = "CONTEXT")
        private String name = "";

        RemoveVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            Contexts.change(context, contexts -> contexts.remove(name));
            terminal().println("removed context " + name);
            return ExitCode.OK;
        }
    }
}
