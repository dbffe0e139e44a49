/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.base.Verb;
import io.quorate.cli.base.VerbGroup;
import io.quorate.cli.output.Json;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.security.SecurityAdmin.CallerInfo;
import io.quorate.client.security.SecurityAdmin.Mode;
import io.quorate.client.security.SecurityAdmin.Verdict;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "acl", header = "Grant, deny, list and check rights.", synopsisSubcommandLabel = "VERB")
public final class AclVerb extends VerbGroup {
    public AclVerb(CliContext context) {
        super(context, "quorate acl --help lists them");
    }

    @Override
    public List<Verb> subverbs() {
        return List.of(new AddVerb(context), new ListVerb(context), new RemoveVerb(context), new CheckVerb(context));
    }

    private static String count(int rules) {
        return rules + (rules == 1 ? " rule" : " rules");
    }

    static String notEnforced(Mode mode) {
        return "note: the security mode is " + mode + ", so no rule is enforced until quorate security enable";
    }

    @Command(
            name = "add",
            header = "Add rules.",
            description = "A member of a group needs, for example, --allow read --topic orders --group billing.")
    private static final class AddVerb extends AdminVerb {
        @Mixin
        private final RuleOptions options = new RuleOptions();

        AddVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            List<Rule> rules = options.rules();
            int added = ask(security -> {
                Mode mode = security.whoAmI().mode();
                if (mode != Mode.ON) {
                    terminal().error(terminal().withCommands(notEnforced(mode)));
                }
                return security.addRules(rules);
            });
            return report(
                    "added " + count(added)
                            + (added < rules.size() ? "; " + count(rules.size() - added) + " existed already" : ""),
                    Json.object("added", added));
        }
    }

    @Command(name = "list", aliases = "ls", header = "List the rules.")
    private static final class ListVerb extends AdminVerb {
        @Parameters(arity = "0..1", paramLabel = "USER", description = "Only the rules of this user, or of '*'.")
        private @Nullable String principal;

        ListVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            return list("rules", ask(this::rules), SecurityOutput::rules, SecurityOutput::rule);
        }

        private List<Rule> rules(SecurityAdmin security) {
            return principal != null
                    ? security.listRules(userOrCaller(principal))
                    : allOrOwn(security, security::listRules, CallerInfo::rules);
        }
    }

    @Command(
            name = "remove",
            aliases = "rm",
            header = "Remove rules.",
            description =
                    "It takes the arguments with which they were added. Exit code 4 if one of them does not exist.")
    private static final class RemoveVerb extends AdminVerb {
        @Mixin
        private final RuleOptions options = new RuleOptions();

        RemoveVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            List<Rule> rules = options.rules();
            int removed = withdraw(security -> security.removeRules(rules));
            if (removed < rules.size()) {
                throw notFound(
                        "UNKNOWN_RULE",
                        "removed " + count(removed) + "; " + count(rules.size() - removed) + " did not exist",
                        "quorate acl list shows the rules; a wider one may still apply");
            }
            return report("removed " + count(removed), Json.object("removed", removed));
        }
    }

    @Command(
            name = "check",
            header = "Say whether the rules allow an operation, and why.",
            description = "Exit code 0 if they allow it, 7 if not.")
    private static final class CheckVerb extends AdminVerb {
        @Parameters(arity = "0..1", paramLabel = "USER", description = "Default: the user of this command.")
        private @Nullable String user;

        @Option(
                names = "--operation",
                paramLabel = "OPERATION",
                required = true,
                description = "read, write, create, delete, alter or describe.")
        private Operation operation = Operation.DESCRIBE;

        @Mixin
        private final ResourceOptions on = new ResourceOptions();

        CheckVerb(CliContext context) {
            super(context);
        }

        @Override
        public Integer call() {
            List<Resource> resources = on.resources();
            if (resources.size() > 1 || resources.get(0).prefix()) {
                throw CliException.usage(
                        "a check is about one resource", "give one --topic, one --group, or --cluster");
            }
            Verdict verdict = ask(security -> security.check(userOrCaller(user), operation, resources.get(0)));
            if (verdict.mode() != Mode.ON) {
                terminal().error(terminal().withCommands(notEnforced(verdict.mode())));
            }
            report(
                    (verdict.allowed() ? "allowed: " : "denied: ") + verdict.explanation(),
                    Json.object(
                            "user",
                            verdict.user(),
                            "allowed",
                            verdict.allowed(),
                            "rule",
                            verdict.rule().map(SecurityOutput::rule).orElse(null),
                            "explanation",
                            verdict.explanation(),
                            "mode",
                            verdict.mode().toString()));
            return verdict.allowed() ? ExitCode.OK : ExitCode.DENIED;
        }
    }
}
