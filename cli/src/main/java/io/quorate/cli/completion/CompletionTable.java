/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.completion;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The table that the completion scripts of all shells read. It has a line for each verb:
 * {@code verb|its verbs|its options|its arguments}.
 *
 * <p>An option with a value is followed by {@code =} and the kind of value. An argument that may be repeated ends with
 * {@code +}. The kind of an argument follows from its label in the help.
 */
final class CompletionTable {
    private static final String ANYTHING = "-";

    private CompletionTable() {}

    static List<String> of(CommandLine root) {
        List<String> lines = new ArrayList<>();
        add(lines, root.getCommandName(), root);
        return lines;
    }

    private static void add(List<String> lines, String path, CommandLine verb) {
        Map<String, CommandLine> verbs = verb.getSubcommands();
        String names = verbs.values().stream()
                .filter(each -> !isHidden(each))
                .map(CommandLine::getCommandName)
                .distinct()
                .collect(Collectors.joining(" "));
        lines.add(String.join("|", path, names, options(verb), arguments(verb)));
        verbs.forEach((name, each) -> {
            if (!isHidden(each)) {
                add(lines, path + " " + name, each);
            }
        });
    }

    private static boolean isHidden(CommandLine verb) {
        return verb.getCommandSpec().usageMessage().hidden();
    }

    private static String options(CommandLine verb) {
        List<String> options = new ArrayList<>();
        for (OptionSpec option : verb.getCommandSpec().options()) {
            if (option.negatable()) {
                options.add("--no-" + option.longestName().substring(2));
            }
            for (String name : option.names()) {
                options.add(option.arity().max() == 0 ? name : name + "=" + kinds(option));
            }
        }
        return String.join(" ", options);
    }

    private static String arguments(CommandLine verb) {
        return verb.getCommandSpec().positionalParameters().stream()
                .sorted(Comparator.comparing(PositionalParamSpec::index))
                .map(argument -> kinds(argument) + (argument.arity().max() > 1 ? "+" : ""))
                .collect(Collectors.joining(" "));
    }

    /**
     * The kinds of values, separated by commas: literal words, or in capitals names that are looked up; {@code -} for
     * anything else.
     */
    private static String kinds(ArgSpec argument) {
        Set<String> kinds = new LinkedHashSet<>();
        if (argument.completionCandidates() != null) {
            argument.completionCandidates().forEach(candidate -> kinds.add(candidate.toLowerCase(Locale.ROOT)));
        }
        for (String part : argument.paramLabel().split("\\|")) {
            if (part.matches(
                    "[a-z-]+|FILE|DIR|TOPIC|NODE|GROUP|QUEUE|TRANSACTION|NAMESPACE|LINK|ISSUER|USER|CONTEXT")) {
                kinds.add(part);
            } else if (part.startsWith("TOPIC/") || part.startsWith("TOPIC[/")) {
                kinds.add("PARTITION");
            }
        }
        return kinds.isEmpty() ? ANYTHING : String.join(",", kinds);
    }
}
