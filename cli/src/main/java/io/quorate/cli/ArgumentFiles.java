/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import io.quorate.cli.data.PartitionTarget;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Decides where {@code @FILE} stands for the arguments in that file: only in the place of a verb or an option. Picocli
 * would read it everywhere, also in the place of a key or a name. Scripts write a name's leading {@code @} twice, so
 * {@code @@} stands for one, except in the key of a look-up or a tombstone, and in the arguments of a worker's program.
 */
final class ArgumentFiles {
    private ArgumentFiles() {}

    /** Doubles the leading {@code @} of each argument that is text. Picocli takes one away again. */
    static String[] escaped(CommandLine root, List<String> arguments) {
        List<String> escaped = new ArrayList<>();
        CommandSpec verb = root.getCommandSpec();
        int position = 0;
        boolean isValue = false;
        boolean restIsText = false;
        String before = "";
        for (String word : arguments) {
            boolean isText = restIsText || isValue || takesText(verb, position) || PartitionTarget.isInternal(word);
            boolean isKey = isValue ? before.equals("--tombstone") : verb.name().equals("get");
            boolean isOfProgram = verb.name().equals("work") && position > 0;
            boolean isDoubled = word.startsWith("@@") && !isKey && !isOfProgram;
            escaped.add(isText && word.startsWith("@") && !isDoubled ? "@" + word : word);
            before = word;
            if (!isValue && !word.startsWith("-")) {
                CommandLine below = verb.subcommands().get(word);
                // If a file names the verb, the meaning of the later words is unknown.
                restIsText |= word.startsWith("@") && !verb.subcommands().isEmpty();
                verb = below == null ? verb : below.getCommandSpec();
                position = below == null ? position + 1 : 0;
            }
            restIsText |= word.equals("--");
            isValue = awaitsValue(verb, word);
        }
        return escaped.toArray(String[]::new);
    }

    /** No user's topic begins with {@code @}, and the hint of append puts its file where a FILE may follow. */
    private static boolean takesText(CommandSpec verb, int position) {
        return verb.positionalParameters().stream()
                .anyMatch(parameter -> parameter.index().contains(position)
                        && !parameter.paramLabel().matches("TOPIC.*|FILE"));
    }

    private static boolean awaitsValue(CommandSpec verb, String word) {
        if (word.matches("-[^-].*")) {
            // Short options may be joined, and the first one with a value takes the rest of the word.
            for (int at = 1; at < word.length(); at++) {
                if (hasValue(verb, "-" + word.charAt(at))) {
                    return at == word.length() - 1;
                }
            }
        }
        return hasValue(verb, word);
    }

    private static boolean hasValue(CommandSpec verb, String name) {
        OptionSpec option = verb.optionsMap().get(name);
        return option != null && option.arity().max() > 0;
    }
}
