/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/** Reads {@code guards.txt}, whose head explains the columns. */
final class GuardTable {
    static final String FILE = "cli/src/test/resources/guards.txt";

    /** The source tree. Tests run in the directory of their module. */
    static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

    private GuardTable() {}

    record Row(String kind, String name, String destroys, String guard, String trial, String words) {
        boolean isHarmless() {
            return destroys.startsWith("nothing");
        }

        @Override
        public String toString() {
            return name + ": " + guard + " " + trial;
        }
    }

    static List<Row> all() {
        return read(ROOT.resolve(FILE))
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> Arrays.stream((line + "|||||").split("\\|", -1))
                        .map(String::strip)
                        .toList())
                .map(cells ->
                        new Row(cells.get(0), cells.get(1), cells.get(2), cells.get(3), cells.get(4), cells.get(5)))
                .toList();
    }

    static List<Row> rows(String kind) {
        return all().stream().filter(row -> row.kind().equals(kind)).toList();
    }

    static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
