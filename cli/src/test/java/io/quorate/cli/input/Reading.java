/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.base.CliException;
import io.quorate.client.LogRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine;

/**
 * What {@code append} makes of a file.
 *
 * @param refusal with its hint; empty if the file is accepted
 */
record Reading(List<LogRecord> records, List<String> warnings, String refusal) {
    /** Shared, because picocli takes longer to build than most files take to read. Parsing resets the options. */
    private static final CommandLine PARSER =
            new CommandLine(new InputOptions()).setCaseInsensitiveEnumValuesAllowed(true);

    static Reading of(String file, List<String> arguments) {
        return of(file.getBytes(UTF_8), arguments);
    }

    static synchronized Reading of(byte[] file, List<String> arguments) {
        PARSER.parseArgs(arguments.toArray(String[]::new));
        InputOptions options = PARSER.getCommand();
        options.prepare();
        List<LogRecord> records = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        try {
            RecordSource source = options.open(new ByteArrayInputStream(file), warnings::add);
            for (InputRecord each = source.next(); each != null; each = source.next()) {
                records.add(each.record());
            }
            return new Reading(records, warnings, "");
        } catch (BadInputException e) {
            CliException refusal = e.in("the file");
            return new Reading(List.of(), warnings, refusal.getMessage() + "; " + refusal.hint());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    List<String> values() {
        return records.stream()
                .map(record -> new String(Objects.requireNonNull(record.value()), UTF_8))
                .toList();
    }

    @Override
    public String toString() {
        return refusal.isEmpty() ? records.size() + " records, warnings " + warnings : refusal;
    }
}
