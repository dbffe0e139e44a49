/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual.reference;

import static io.quorate.manual.reference.Markdown.code;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.quorate.cli.AllVerbs;
import io.quorate.cli.base.ExitCode;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Writes the help of all verbs, so that each option is described once. */
final class Commands {
    /** An option that more verbs than this have is a common one. */
    private static final int MAX_VERBS_OF_OWN_OPTION = 20;

    /** Two verbs have the same option if it is written and described alike. */
    private record Argument(String name, String usage, String description) {
        static Argument of(ArgSpec argument) {
            String description = Markdown.ofPlain(String.join(" ", argument.description()));
            if (argument instanceof OptionSpec option) {
                String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
                String names = String.join(", ", option.names());
                return new Argument(
                        option.longestName(),
                        (option.negatable() ? names.replace("--", "--[no-]") : names) + value,
                        description);
            }
            return new Argument(argument.paramLabel(), argument.paramLabel(), description);
        }
    }

    private final CommandSpec root = AllVerbs.model();
    private final List<Argument> common = new ArrayList<>();

    Commands() {
        withDescendants(root)
                .flatMap(Commands::options)
                .collect(groupingBy(Argument::of, LinkedHashMap::new, counting()))
                .forEach((option, verbs) -> {
                    if (verbs > MAX_VERBS_OF_OWN_OPTION) {
                        common.add(option);
                    }
                });
    }

    private static Stream<CommandSpec> children(CommandSpec verb) {
        return verb.subcommands().values().stream()
                .distinct()
                .map(CommandLine::getCommandSpec)
                .filter(child -> !child.usageMessage().hidden());
    }

    private static Stream<CommandSpec> withDescendants(CommandSpec verb) {
        return Stream.concat(Stream.of(verb), children(verb).flatMap(Commands::withDescendants));
    }

    private static Stream<OptionSpec> options(CommandSpec verb) {
        return verb.options().stream().filter(option -> !option.hidden());
    }

    /** All names of all options. */
    List<String> optionNames() {
        return withDescendants(root)
                .flatMap(verb -> verb.options().stream())
                .flatMap(option -> Stream.of(option.names()))
                .toList();
    }

    String commonOptions() {
        return Markdown.table(
                List.of("option", "meaning"),
                common.stream().map(option -> List.of(code(option.usage()), option.description())));
    }

    String index() {
        return children(root)
                .map(verb -> "[" + verb.name() + "](#" + verb.name() + ")")
                .collect(joining(", "));
    }

    String verbs() {
        Map<Argument, String> describedAt = new HashMap<>();
        List<String> blocks = new ArrayList<>();
        children(root).forEach(top -> {
            blocks.add("### " + top.name());
            withDescendants(top).forEach(verb -> {
                blocks.add(summary(verb));
                blocks.add(String.join("\n", arguments(verb, describedAt)));
            });
        });
        return blocks.stream().filter(block -> !block.isEmpty()).collect(joining("\n\n"));
    }

    private static String nameOf(CommandSpec verb) {
        return verb.qualifiedName().substring(verb.root().name().length() + 1);
    }

    private String summary(CommandSpec verb) {
        String help = Markdown.ofPlain(
                Stream.of(verb.usageMessage().header(), verb.usageMessage().description())
                        .flatMap(Stream::of)
                        .map(line -> line.replace("%n", " ").replace("%%", "%"))
                        .collect(joining(" ")));
        boolean onlyGroups = !verb.subcommands().isEmpty()
                && verb.args().stream().map(Argument::of).allMatch(common::contains);
        return onlyGroups ? help : "**" + code(synopsis(verb)) + "** " + help;
    }

    private static String synopsis(CommandSpec verb) {
        StringBuilder line = new StringBuilder(nameOf(verb));
        for (PositionalParamSpec parameter : verb.positionalParameters()) {
            String label = parameter.paramLabel() + (parameter.arity().max() > 1 ? "..." : "");
            line.append(' ').append(parameter.arity().min() == 0 ? "[" + label + "]" : label);
        }
        options(verb)
                .filter(option -> option.required() && option.group() == null)
                .forEach(option -> line.append(' ')
                        .append(option.longestName())
                        .append(' ')
                        .append(option.paramLabel()));
        return line.toString();
    }

    /** @param describedAt the verb under which each option has been described; this verb's new options are added */
    private List<String> arguments(CommandSpec verb, Map<Argument, String> describedAt) {
        List<String> items = new ArrayList<>();
        verb.positionalParameters().stream()
                .map(Argument::of)
                .filter(parameter -> !parameter.description().isEmpty())
                .forEach(parameter -> items.add(item(parameter)));
        Map<String, List<String>> earlier = new LinkedHashMap<>();
        options(verb)
                .map(Argument::of)
                .filter(option -> !common.contains(option))
                .forEach(option -> {
                    String other = describedAt.putIfAbsent(option, nameOf(verb));
                    if (other == null) {
                        items.add(item(option));
                    } else {
                        earlier.computeIfAbsent(other, first -> new ArrayList<>())
                                .add(option.name());
                    }
                });
        earlier.forEach(
                (other, names) -> items.add("- " + Markdown.codes(names.stream()) + ": as for " + code(other) + "."));
        return items;
    }

    private static String item(Argument argument) {
        return "- " + code(argument.usage()) + ": " + argument.description();
    }

    static String exitCodes() {
        Map<String, String> meanings = Sources.javadocOfConstants("cli", ExitCode.class);
        Map<Integer, String> byCode = new TreeMap<>();
        for (Field constant : ExitCode.class.getFields()) {
            try {
                byCode.put(
                        constant.getInt(null),
                        requireNonNull(meanings.get(constant.getName()), constant + " needs Javadoc"));
            } catch (IllegalAccessException e) {
                throw new LinkageError("a public constant is not readable", e);
            }
        }
        return Markdown.table(
                List.of("code", "meaning"),
                byCode.entrySet().stream().map(row -> List.of(row.getKey().toString(), row.getValue())));
    }
}
