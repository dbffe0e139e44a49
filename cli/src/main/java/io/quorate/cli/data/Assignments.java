/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the values of {@code --set NAME=VALUE}. */
public final class Assignments {
    private Assignments() {}

    /** The caller may change the map. */
    public static Map<String, String> byName(List<String> assignments) {
        Map<String, String> byName = new LinkedHashMap<>();
        for (String assignment : assignments) {
            String[] parts = assignment.split("=", 2);
            if (parts.length < 2) {
                throw CliException.usage(
                        "--set " + assignment + " has no value", "write NAME=VALUE, or NAME= to restore the default");
            }
            if (byName.put(parts[0], parts[1]) != null) {
                throw CliException.usage("--set names " + parts[0] + " twice", "give each setting once");
            }
        }
        return byName;
    }
}
