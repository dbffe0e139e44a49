/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One entry of a list of addresses: a host, or all hosts in a domain, with a range of ports.
 *
 * @param host in lower case, and without brackets. It may begin with {@code *.}
 */
record Addresses(String host, int firstPort, int lastPort) {
    private static final String NAME = "[a-z0-9_][a-z0-9_.-]{0,254}";

    /** The last label of a domain begins with a letter, so that {@code *.1} cannot stand for IP addresses. */
    private static final Pattern ENTRY = Pattern.compile("(?:\\[([0-9a-f.]*:[0-9a-f:.]+)]|(" + NAME + "|\\*\\.(?:"
            + NAME + "\\.)?[a-z][a-z0-9_-]*\\.?)):([0-9]{1,5})(?:-([0-9]{1,5}))?");

    static Optional<Addresses> parse(String entry) {
        Matcher parts = ENTRY.matcher(entry.toLowerCase(Locale.ROOT));
        if (!parts.matches()) {
            return Optional.empty();
        }
        int first = Integer.parseInt(parts.group(3));
        int last = parts.group(4) == null ? first : Integer.parseInt(parts.group(4));
        return Optional.of(new Addresses(parts.group(parts.group(1) == null ? 2 : 1), first, last))
                .filter(parsed -> first >= 1 && first <= last && last <= 65_535);
    }

    boolean isSingle() {
        return firstPort == lastPort && !host.startsWith("*");
    }

    /** Compares names, and resolves none. */
    boolean contains(String otherHost, int port) {
        // Some other letters have a lower case in ASCII.
        if (port < firstPort || port > lastPort || otherHost.chars().anyMatch(character -> character > '~')) {
            return false;
        }
        String name = otherHost.toLowerCase(Locale.ROOT);
        return host.startsWith("*") ? name.matches(NAME) && name.endsWith(host.substring(1)) : name.equals(host);
    }
}
