/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.output;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Adapts commands in advice, which are written {@code quorate VERB}, to the way in which this command was called. In a
 * source tree that is {@code bin/quorate VERB}.
 */
public final class TypedCommand {
    private static final Pattern COMMAND = Pattern.compile(
            "(?<![\\w/.-])quorate (?=(server|dev|append|read|tail|bench|topic|cluster|node|rebalance|log"
                    + "|user|token|acl|quota|context|security|cert"
                    + "|group|explain|events|health|version|completion|help|--help)\\b)");

    private TypedCommand() {}

    /** @param command the name under which this command was called */
    static String in(String advice, String command) {
        return COMMAND.matcher(advice).replaceAll(Matcher.quoteReplacement(command + " "));
    }

    /** A name that stands after the options. It must be taken neither for an option nor for a file of arguments. */
    public static String name(String name) {
        return (name.startsWith("-") ? "-- " : "") + argument(name.startsWith("@") ? "@" + name : name);
    }

    /** An argument as a shell needs it: in quotes, unless all of its characters are harmless. */
    public static String argument(Object value) {
        String text = value.toString();
        return text.matches("[\\w@:,./-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
