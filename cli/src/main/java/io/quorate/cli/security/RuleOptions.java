/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.security;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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

    List<Rule> rules() {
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
