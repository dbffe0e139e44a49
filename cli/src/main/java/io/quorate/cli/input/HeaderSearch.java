/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.input.CsvRows.Row;
import io.quorate.cli.output.Json;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the header and the separator at the beginning of a table, as far as no option names them. */
final class HeaderSearch {
    private static final Pattern ADDRESS = Pattern.compile("[^@\\s]++@[^@\\s.]++\\.\\S++|https?://\\S++");

    /** The rows that one separator makes, and the place of the header among them. */
    private record Candidate(char separator, List<Row> rows, int at) {
        Row row() {
            return rows.get(at);
        }

        List<Row> above() {
            return rows.subList(0, at);
        }

        List<Row> below() {
            return rows.subList(at + 1, rows.size());
        }

        /** Whether the next row has as many cells. */
        boolean fits() {
            return below().isEmpty()
                    || below().get(0).cells().size() == row().cells().size();
        }

        /** Whether a column has a name in this row, and only numbers below it. */
        boolean headsNumbers() {
            return IntStream.range(0, row().cells().size()).anyMatch(i -> {
                List<String> column = below().stream()
                        .filter(other -> i < other.cells().size())
                        .map(other -> other.cells().get(i))
                        .filter(cell -> !cell.isEmpty())
                        .toList();
                return CsvHeader.isName(row().cells().get(i))
                        && !column.isEmpty()
                        && column.stream().allMatch(CsvHeader::isNumber);
            });
        }

        boolean followsGap() {
            return at > 0 && row().line() > rows.get(at - 1).line() + 1;
        }
    }

    private final String start;
    private final long linesBefore;
    private final CsvOptions options;
    private final @Nullable KeyField field;

    /** @param start the beginning of the table, which may end within a row */
    HeaderSearch(String start, long linesBefore, CsvOptions options, @Nullable KeyField field) {
        this.start = start;
        this.linesBefore = linesBefore;
        this.options = options;
        this.field = field;
    }

    /** @param separators to try; the first is that of a table with one column */
    CsvHeader find(String separators) throws IOException {
        List<Candidate> all = new ArrayList<>();
        for (int i = 0; i < separators.length(); i++) {
            if (options.maySeparate(separators.charAt(i))) {
                all.add(new Candidate(separators.charAt(i), rowsOf(separators.charAt(i)), 0));
            }
        }
        return options.headerLine().isPresent() || options.columns().isPresent() ? asNamed(all) : guess(all);
    }

    /** The rows up to the first malformed one: the separator may be the wrong one, and the text may end within a row. */
    private List<Row> rowsOf(char separator) throws IOException {
        List<Row> all = new ArrayList<>();
        CsvRows rows = new CsvRows(new StringReader(start), separator, options, linesBefore);
        try {
            for (Row row = rows.nextFilled(); row != null; row = rows.nextFilled()) {
                all.add(row);
            }
            return all;
        } catch (BadInputException malformed) {
            return all;
        }
    }

    /** The options say whether the first row is a header. Only the separator may be open. */
    private CsvHeader asNamed(List<Candidate> all) throws IOException {
        boolean isInFile = options.headerLine().orElse(0) > 0;
        Optional<List<String>> columns = options.columns();
        int width = columns.map(List::size).orElse(0);
        List<Candidate> split = all.stream()
                .filter(each -> width != 1
                        && !each.rows().isEmpty()
                        && each.row().cells().size() > 1)
                .toList();
        List<Candidate> exact = split.stream()
                .filter(each -> each.row().cells().size() == width)
                .toList();
        Candidate best = split.isEmpty() ? all.get(0) : likeliest(exact.isEmpty() ? split : exact);
        if (best.rows().isEmpty() && (isInFile || columns.isEmpty())) {
            throw missing(all);
        }
        long line = best.rows().isEmpty() ? linesBefore + 1 : best.row().line();
        if (isInFile) {
            if (line != options.headerLine().getAsInt()) {
                throw new BadInputException(
                        options.headerLine().getAsInt(),
                        "is empty or a comment, and so no header",
                        "give another --header-line, or leave it out and name the --columns");
            }
            Row given = columns.map(names -> Row.of(names, line)).orElse(best.row());
            if (given.cells().size() != best.row().cells().size()) {
                throw new BadInputException(
                        line,
                        "has " + best.row().cells().size() + " names, but --columns has " + width,
                        "name each column in --columns, or name the --separator");
            }
            return new CsvHeader(best.separator(), best.row(), given, List.of(), true, isPadded(best));
        }
        Row names = Row.of(columns.orElseGet(() -> numbered(best.row())), line);
        if (options.headerLine().isEmpty() && !best.rows().isEmpty()) {
            checkData(best, names);
        }
        return new CsvHeader(best.separator(), names, names, List.of(), false, false);
    }

    private static List<String> numbered(Row row) {
        return IntStream.rangeClosed(1, row.cells().size())
                .mapToObj(number -> "column" + number)
                .toList();
    }

    /** {@code --columns} alone says that the file has no header. The user may have meant to replace one. */
    private static void checkData(Candidate first, Row names) {
        boolean hasName = names.cells().stream()
                .anyMatch(name -> !CsvHeader.columnsLike(name, first.row()).isEmpty());
        if (hasName || first.headsNumbers()) {
            throw new BadInputException(
                    first.row().line(),
                    "has " + first.row().shown() + ", which may be a header or a row",
                    "add --header-line " + first.row().line() + " if it is a header, and --header-line 0 if not");
        }
    }

    /**
     * The header is the first row with two names or more, one of which is the key field. Without such a row, the table
     * has one column.
     */
    private CsvHeader guess(List<Candidate> all) throws IOException {
        List<Candidate> found =
                all.stream().flatMap(each -> first(each, 2).stream()).toList();
        if (found.isEmpty()) {
            all.stream().skip(1).forEach(HeaderSearch::checkOneColumn);
            found = first(all.get(0), 1).stream().toList();
        }
        if (found.isEmpty()) {
            throw missing(all);
        }
        Candidate best = likeliest(found);
        CsvHeader header = new CsvHeader(best.separator(), best.row(), best.row(), best.above(), true, isPadded(best));
        checkAbove(best);
        checkBelow(best, header);
        if (field == null) {
            checkNames(best.row());
            checkTitle(best, header);
        }
        return header;
    }

    private Optional<Candidate> first(Candidate table, int minNames) {
        return IntStream.range(0, table.rows().size())
                .mapToObj(at -> new Candidate(table.separator(), table.rows(), at))
                .filter(each -> each.row().filled() >= minNames && (field == null || namesKey(each.row())))
                .findFirst();
    }

    private boolean namesKey(Row row) {
        return field != null && !CsvHeader.columnsLike(field.name(), row).isEmpty();
    }

    private static Candidate likeliest(List<Candidate> found) {
        Comparator<Candidate> likelier = Comparator.comparing((Candidate each) -> !each.fits())
                .thenComparingLong(each -> each.row().line());
        List<Candidate> sorted = found.stream().sorted(likelier).toList();
        Candidate best = sorted.get(0);
        if (sorted.size() > 1 && likelier.compare(best, sorted.get(1)) == 0) {
            throw new BadInputException(
                    best.row().line(),
                    "can be split at " + Json.write("" + best.separator()) + " and at "
                            + Json.write("" + sorted.get(1).separator()),
                    "name the separator with --separator");
        }
        return best;
    }

    /** FastCSV drops the space around quotes, so this looks at the line itself. */
    private boolean isPadded(Candidate header) {
        String line = start.lines()
                .skip(header.row().line() - linesBefore - 1)
                .findFirst()
                .orElse("");
        String[] names = line.replaceAll("\"[^\"]*+\"", "name").split(Pattern.quote("" + header.separator()), -1);
        return names.length > 1
                && IntStream.range(1, names.length)
                        .allMatch(i -> names[i - 1].endsWith(" ") || names[i].startsWith(" "));
    }

    private BadInputException missing(List<Candidate> all) throws IOException {
        Optional<Row> widest = all.stream()
                .flatMap(each -> each.rows().stream())
                .max(Comparator.comparingLong(Row::filled).thenComparingLong(row -> -row.line()));
        if (widest.isPresent() && field != null) {
            return CsvHeader.lacks(field, widest.get());
        }
        // If the first row is malformed, this names the cause.
        new CsvRows(new StringReader(start), all.get(0).separator(), options, linesBefore).nextFilled();
        return new BadInputException(linesBefore + 1, "begins no table", CsvHeader.NAME_THE_LINE);
    }

    /** A table of one column does not show its separator, unless its rows end with it. */
    private static void checkOneColumn(Candidate other) {
        if (other.rows().size() > 1
                && other.below().stream().allMatch(row -> row.cells().size() > 1 && row.filled() == 1)
                && other.row().cells().size() == 1) {
            throw new BadInputException(
                    other.below().get(0).line(),
                    "has " + Json.write("" + other.separator()) + " beside its only cell, as all rows have",
                    "name the --separator; --allow-ragged-rows accepts further empty cells");
        }
    }

    /** A title has few cells. A fuller row may be the true header, and the supposed one a row of data. */
    private static void checkAbove(Candidate header) {
        Row row = header.row();
        for (Row other : header.above()) {
            if (2 * other.filled() > row.filled() && (other.filled() > 1 || row.filled() == 1)) {
                throw new BadInputException(
                        other.line(),
                        "has " + other.shown() + " and may be the header, but the key field is in line " + row.line(),
                        "name one of its columns, or pass over it with --header-line " + row.line());
            }
        }
    }

    /**
     * A line above the table, such as "Filter:,Customer,All" or "Orders, March", can look like a header too. A later row
     * of names is its rival if two signs agree. One sign alone also occurs in ordinary data.
     */
    private void checkBelow(Candidate best, CsvHeader header) {
        String firstName = best.row().cells().get(0);
        for (int i = best.at() + 1; i < best.rows().size(); i++) {
            Candidate other = new Candidate(best.separator(), best.rows(), i);
            boolean isSecondHeader = field == null && i == best.at() + 1 && other.headsNumbers();
            boolean looksLikeTitle = firstName.endsWith(":")
                    || (isSecondHeader && (firstName.startsWith("#") || header.isPadded() != isPadded(other)));
            long signs = Stream.of(looksLikeTitle, other.followsGap(), namesKey(other.row()) || isSecondHeader)
                    .filter(sign -> sign)
                    .count();
            if (signs >= 2
                    && other.row().cells().stream().noneMatch(CsvHeader::isNumber)
                    && !header.isRepeatedBy(other.row())) {
                throw new BadInputException(
                        other.row().line(),
                        "has " + other.row().shown() + " and may be the header instead of line "
                                + best.row().line(),
                        CsvHeader.NAME_THE_LINE);
            }
        }
    }

    /** Without a key field to confirm the header, a file that has none would lose its first row. */
    private static void checkNames(Row row) {
        for (String name : row.cells()) {
            if (CsvHeader.isNumber(name) || ADDRESS.matcher(name).matches()) {
                throw new BadInputException(
                        row.line(),
                        "seems to be no header: it has " + BadInputException.quote(name) + " in place of a name",
                        CsvHeader.headerOrNot(row));
            }
        }
    }

    /**
     * A title and a table below it can also be one column, whose later cells have a separator: "title", "Alien", "Home |
     * Shop". The lines above are left out only if they are marked as no rows, or if two signs agree.
     */
    private static void checkTitle(Candidate best, CsvHeader header) {
        boolean areMarked = best.above().stream()
                .allMatch(
                        row -> row.cells().get(0).startsWith("#") || row.cells().size() == header.width());
        long signs = Stream.of(
                        best.headsNumbers(),
                        !header.isPadded(),
                        best.followsGap() || best.separator() == ',' || best.separator() == '\t')
                .filter(sign -> sign)
                .count();
        if (!areMarked && signs < 2 && !best.below().isEmpty()) {
            throw new BadInputException(
                    best.above().get(0).line(),
                    "may be the header of one column, or a title above the header in line "
                            + best.row().line(),
                    CsvHeader.NAME_THE_LINE);
        }
    }
}
