/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.server;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;

/** The form of a server's log. */
public enum LogFormat {
    TEXT,
    JSON;

    static final String VARIABLE = "QUORATE_LOG_FORMAT";

    /** Returns the format that the environment asks for; empty if there is no such format. */
    public static Optional<LogFormat> of(Map<String, String> environment) {
        String wanted = environment.getOrDefault(VARIABLE, "");
        return wanted.isEmpty()
                ? Optional.of(TEXT)
                : Arrays.stream(values())
                        .filter(format -> format.name().equalsIgnoreCase(wanted))
                        .findFirst();
    }
}
