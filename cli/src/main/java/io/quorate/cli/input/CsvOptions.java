/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static io.quorate.cli.input.InputOptions.require;

import io.quorate.cli.base.CliException;
import io.quorate.node.protocol.schemas.Notation;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code append} that describe a table. Each one replaces a guess. */
final class CsvOptions {
    private static final String NONE = "none";
    private static final String ONE_CHARACTER = "[^\\r\\n\\x{e000}-\\x{f8ff}\\x{10000}-\\x{10ffff}]";

    enum Spaces {
        KEEP,
        TRIM
    }

    enum Escape {
        BACKSLASH,
        NONE
    }

    @Option(
            names = "--separator",
            paramLabel = "CHARACTER",
            description = "Of CSV. Default: comma, semicolon, tab or |, as the header shows.")
    private @Nullable String separator;

    @Option(
            names = "--quote",
            paramLabel = "CHARACTER|none",
            description = "Encloses a cell of CSV. With none, quotes are text. Default: \".")
    private @Nullable String quote;

    @Option(
            names = "--escape",
            paramLabel = "backslash|none",
            description = "With backslash, CSV has the escapes of MySQL and PostgreSQL, such as \\\", \\n and \\N."
                    + " For a file from COPY or INTO OUTFILE, add --quote none and --columns. Default: none.")
    private @Nullable Escape escape;

    @Option(
            names = "--comment",
            paramLabel = "CHARACTER|none",
            description = "Leave out the lines of CSV that begin with it. Default: none.")
    private @Nullable String comment;

    @Option(
            names = "--spaces",
            paramLabel = "keep|trim",
            description = "Around a cell of CSV without quotes. Default: keep, unless the header has such spaces.")
    private @Nullable Spaces spaces;

    @Option(
            names = "--header-line",
            paramLabel = "N",
            description =
                    "The line of CSV with the names of the columns; 0 if there is none. Default: as the file shows.")
    private @Nullable Integer headerLine;

    @Option(
            names = "--columns",
            paramLabel = "NAME,...",
            description =
                    "The names of the columns of CSV without a header. With --header-line, they replace its names.")
    private @Nullable String columns;

    @Option(
            names = "--allow-ragged-rows",
            description = "A row of CSV may lack its last cells, which are empty then, or have further empty ones.")
    private boolean ragged;

    @Option(names = "--keep-empty-rows", description = "A row of CSV whose cells are all empty is a record too.")
    private boolean keepsEmptyRows;

    @Option(names = "--decimal-comma", description = "With a schema: the numbers of CSV are written as 12,50.")
    private boolean decimalComma;

    @Option(
            names = "--time-zone",
            paramLabel = "ZONE",
            description = "With a schema: the zone of the times in CSV that have none, such as UTC or Europe/Berlin.")
    private @Nullable String timeZone;

    /** Refuses options that cannot work. Call it before the other methods. */
    void prepare(int skipLines) {
        require(
                separator == null || separator.equals("\\t") || separator.matches(ONE_CHARACTER),
                "--separator is not one character",
                "for example --separator ';' or --separator '\\t'");
        require(
                quote == null || quote.equals(NONE) || quote.matches(ONE_CHARACTER),
                "--quote is not one character",
                "for example --quote \"'\" or --quote none");
        require(
                comment == null || comment.equals(NONE) || comment.matches(ONE_CHARACTER),
                "--comment is not one character",
                "for example --comment '#' or --comment none");
        List<Character> marks =
                Stream.concat(separator().stream(), otherMarks()).toList();
        require(
                marks.stream().distinct().count() == marks.size(),
                "one character has two meanings among --separator, --quote, --escape and --comment",
                "give each its own");
        require(headerLine == null || headerLine >= 0, "--header-line is negative", "0 says that there is no header");
        require(
                headerLine == null || headerLine == 0 || headerLine > skipLines,
                "--skip-lines passes over the line of --header-line",
                "leave out --skip-lines; --header-line counts from the first line of the file");
        columns()
                .ifPresent(names -> require(
                        names.stream().noneMatch(String::isEmpty)
                                && names.stream().distinct().count() == names.size(),
                        "--columns has a name that is empty or occurs twice",
                        "for example --columns id,name,id2"));
    }

    private Stream<Character> otherMarks() {
        return Stream.of(quote(), comment(), Optional.of('\\').filter(_ -> hasEscapes()))
                .flatMap(Optional::stream);
    }

    boolean isAnyGiven() {
        return ragged
                || keepsEmptyRows
                || namesNotation()
                || Stream.of(separator, quote, escape, comment, spaces, headerLine, columns)
                        .anyMatch(Objects::nonNull);
    }

    boolean namesNotation() {
        return decimalComma || timeZone != null;
    }

    Notation notation() {
        try {
            return new Notation(decimalComma, Optional.ofNullable(timeZone).map(ZoneId::of));
        } catch (DateTimeException unknown) {
            throw CliException.usage(
                    "--time-zone \"" + timeZone + "\" is no zone", "for example UTC, +01:00 or Europe/Berlin");
        }
    }

    Optional<Character> separator() {
        return Optional.ofNullable(separator)
                .map(text -> text.replace("\\t", "\t").charAt(0));
    }

    /** Whether no option has given this character another meaning. */
    boolean maySeparate(char candidate) {
        return otherMarks().noneMatch(mark -> mark == candidate);
    }

    Optional<Character> quote() {
        return quote == null ? Optional.of('"') : character(quote);
    }

    Optional<Character> comment() {
        return comment == null ? Optional.empty() : character(comment);
    }

    private static Optional<Character> character(String text) {
        return text.equals(NONE) ? Optional.empty() : Optional.of(text.charAt(0));
    }

    boolean hasEscapes() {
        return escape == Escape.BACKSLASH;
    }

    boolean namesQuote() {
        return quote != null;
    }

    boolean namesEscape() {
        return escape != null;
    }

    boolean namesComment() {
        return comment != null;
    }

    Optional<Spaces> spaces() {
        return Optional.ofNullable(spaces);
    }

    OptionalInt headerLine() {
        return headerLine == null ? OptionalInt.empty() : OptionalInt.of(headerLine);
    }

    Optional<List<String>> columns() {
        return Optional.ofNullable(columns)
                .map(all -> Stream.of(all.split(",", -1)).map(String::strip).toList());
    }

    boolean allowsRaggedRows() {
        return ragged;
    }

    boolean keepsEmptyRows() {
        return keepsEmptyRows;
    }
}
