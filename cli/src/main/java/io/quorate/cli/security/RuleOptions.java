/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import static java.util.Objects.requireNonNull;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The arguments of {@code acl add} and {@code acl remove}: one rule for each operation and resource. */
public final class RuleOptions {
    @Parameters(paramLabel = "USER", description = "A user, or '*' for every user who has logged in.")
    private String principal = "";

    @Option(names = "--allow", paramLabel = "OPERATION", split = ",", description = "Some of ${COMPLETION-CANDIDATES}.")
    private List<Operation> allowed = new ArrayList<>();

    @Option(
            names = "--deny",
            paramLabel = "OPERATION",
            split = ",",
            description = "As --allow. A rule that denies wins.")
    private List<Operation> denied = new ArrayList<>();

    @Mixin
    private final ResourceOptions on = new ResourceOptions();

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec verb;

    List<Rule> rules() {
        if (readsAsPairs()) {
            throw CliException.usage(
                    "operations and resources alternate, but each operation would apply to each resource",
                    "run one command for each pair; if all are meant, name the operations first");
        }
        if (allowed.isEmpty() && denied.isEmpty()) {
            throw CliException.usage("no operation named", "for example --allow read,write");
        }
        Set<Rule> rules = new LinkedHashSet<>();
        for (Resource resource : on.resources()) {
            allowed.forEach(operation -> rules.add(Rule.allow(principal, operation, resource)));
            denied.forEach(operation -> rules.add(Rule.deny(principal, operation, resource)));
        }
        return List.copyOf(rules);
    }

    /** Whether the options are in an order such as {@code --allow read --topic a --allow write --topic b}. */
    private boolean readsAsPairs() {
        List<Boolean> isOperation = requireNonNull(verb).commandLine().getParseResult().matchedOptions().stream()
                .map(OptionSpec::longestName)
                .filter(name -> name.matches("--(allow|deny|cluster|(topic|group|transaction)(-prefix)?)"))
                .map(name -> name.matches("--(allow|deny)"))
                .toList();
        long changes = IntStream.range(1, isOperation.size())
                .filter(at -> !isOperation.get(at).equals(isOperation.get(at - 1)))
                .count();
        return changes > 2;
    }

    /** The arguments that name this rule, ready for a shell. */
    public static String of(Rule rule) {
        Resource resource = rule.resource();
        String object = "--" + resource.kind();
        if (!resource.name().isEmpty()) {
            object += (resource.prefix() ? "-prefix=" : "=") + TypedCommand.argument(resource.name());
        } else if (resource.prefix()) {
            object += "='*'";
        }
        return TypedCommand.argument(rule.principal()) + " --" + SecurityOutput.effect(rule) + " " + rule.operation()
                + " " + object;
    }
}
