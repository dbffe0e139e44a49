/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.input.CsvRows.Row;
import io.quorate.cli.output.Json;
import java.io.IOException;
import java.io.StringReader;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The row with the names of the columns, and the separator that makes it one.
 *
 * @param above the rows before it, such as a title
 * @param fits  whether the next row has as many cells
 */
record CsvHeader(char separator, Row row, List<Row> above, boolean fits) {
    private static final Pattern NUMBER_OR_DATE = Pattern.compile("[-+]?[0-9][-0-9.,:/ TZ]*");
    private static final String SKIP = "--skip-lines N passes over the lines above the header";

    /**
     * Finds the header at the beginning of a file. It is the first row with two names or more, one of which is the key
     * field. Without such a row, the table has one column.
     *
     * @param separators to try; the first is that of a table with one column
     */
    static CsvHeader find(String start, long linesBefore, String separators, @Nullable KeyField field)
            throws IOException {
        List<CsvHeader> found = new ArrayList<>();
        List<Row> firstRows = new ArrayList<>();
        for (int i = 0; i < separators.length(); i++) {
            char separator = separators.charAt(i);
            List<Row> rows = rowsOf(start, separator, linesBefore);
            first(rows, separator, 2, field).ifPresent(found::add);
            firstRows.addAll(rows);
        }
        if (found.isEmpty()) {
            char separator = separators.charAt(0);
            Optional<CsvHeader> single = first(rowsOf(start, separator, linesBefore), separator, 1, field);
            if (single.isEmpty()) {
                throw missing(start, linesBefore, separator, firstRows, field);
            }
            found.add(single.get());
        }
        Comparator<CsvHeader> likelier = Comparator.comparing((CsvHeader header) -> !header.fits())
                .thenComparingLong(header -> header.row().line());
        found.sort(likelier);
        CsvHeader best = found.get(0);
        if (found.size() > 1 && likelier.compare(best, found.get(1)) == 0) {
            throw new BadInputException(
                    best.row().line(),
                    "can be split at " + Json.write("" + best.separator()) + " and at "
                            + Json.write("" + found.get(1).separator()),
                    "name the separator with --separator");
        }
        best.checkAbove();
        best.checkBelow(rowsOf(start, best.separator(), linesBefore), field);
        if (field == null) {
            best.checkNames();
        }
        return best;
    }

    /** The rows up to the first malformed one: the separator may be the wrong one, and the text may end within a row. */
    private static List<Row> rowsOf(String start, char separator, long linesBefore) throws IOException {
        List<Row> all = new ArrayList<>();
        CsvRows rows = new CsvRows(new StringReader(start), separator, linesBefore);
        try {
            for (Row row = rows.next(); row != null; row = rows.next()) {
                all.add(row);
            }
            return all;
        } catch (BadInputException malformed) {
            return all;
        }
    }

    private static Optional<CsvHeader> first(List<Row> rows, char separator, int minNames, @Nullable KeyField field) {
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            if (row.filled() >= minNames
                    && (field == null || !columnsLike(field.name(), row).isEmpty())) {
                boolean fits = i + 1 == rows.size()
                        || rows.get(i + 1).cells().size() == row.cells().size();
                return Optional.of(new CsvHeader(separator, row, rows.subList(0, i), fits));
            }
        }
        return Optional.empty();
    }

    private static BadInputException missing(
            String start, long linesBefore, char separator, List<Row> rows, @Nullable KeyField field)
            throws IOException {
        Optional<Row> widest =
                rows.stream().max(Comparator.comparingLong(Row::filled).thenComparingLong(row -> -row.line()));
        if (widest.isPresent() && field != null) {
            return new BadInputException(
                    widest.get().line(),
                    "has no column " + BadInputException.quote(field.name()) + ", but "
                            + BadInputException.quote(
                                    String.join(", ", widest.get().cells())),
                    "name one of them; " + SKIP + ", and --separator names a rare separator");
        }
        // If the first row is malformed, this names the cause.
        new CsvRows(new StringReader(start), separator, linesBefore).next();
        return new BadInputException(linesBefore + 1, "begins no table", SKIP);
    }

    /** A title has few cells. A fuller row may be the true header, and the supposed one a row of data. */
    private void checkAbove() {
        for (Row other : above) {
            if (2 * other.filled() > row.filled() && (other.filled() > 1 || row.filled() == 1)) {
                throw new BadInputException(
                        other.line(),
                        "has " + BadInputException.quote(String.join(", ", other.cells()))
                                + " and may be the header, but the key field is in line " + row.line(),
                        "name one of its columns, or pass over it with --skip-lines " + (row.line() - 1));
            }
        }
    }

    /**
     * A line above the table, such as "Filter:,Customer,All", can look like a header too. A later row of names is its
     * rival if two signs agree. One sign alone also occurs in ordinary data.
     */
    private void checkBelow(List<Row> rows, @Nullable KeyField field) {
        boolean beginsWithLabel = row.cells().get(0).endsWith(":");
        for (int i = above.size() + 1; i < rows.size(); i++) {
            Row other = rows.get(i);
            boolean followsGap = other.line() > rows.get(i - 1).line() + 1;
            boolean namesKey =
                    field != null && !columnsLike(field.name(), other).isEmpty();
            boolean isRival = beginsWithLabel ? followsGap || namesKey : followsGap && namesKey;
            if (isRival
                    && other.cells().stream().noneMatch(NUMBER_OR_DATE.asMatchPredicate())
                    && !isRepeatedBy(other)) {
                throw new BadInputException(
                        other.line(),
                        "has " + BadInputException.quote(String.join(", ", other.cells()))
                                + " and may be the header instead of line " + row.line(),
                        "if it is, add --skip-lines " + (other.line() - 1)
                                + "; if not, remove the empty row before it, and the colon behind the first name");
            }
        }
    }

    /** Without a key field to confirm the header, a file that has none would lose its first row. */
    private void checkNames() {
        for (String name : row.cells()) {
            if (NUMBER_OR_DATE.matcher(name).matches()) {
                throw new BadInputException(
                        row.line(),
                        "seems to be no header: it has " + BadInputException.quote(name) + " in place of a name",
                        "add a line with the names of the columns; if this is that line, name one with --key-field");
            }
        }
    }

    /** The names of the columns. An empty one is that of a column that must stay empty. */
    List<String> names() {
        List<String> names =
                new ArrayList<>(row.cells().stream().map(String::strip).toList());
        if (names.get(0).isEmpty()) {
            // pandas and R write the numbers of the rows there.
            names.set(0, "column1");
        }
        Set<String> seen = new HashSet<>();
        for (String name : names) {
            if (!name.isEmpty() && !seen.add(name)) {
                throw new BadInputException(
                        row.line(), "has two columns named " + BadInputException.quote(name), "rename one; " + SKIP);
            }
        }
        return names;
    }

    int columnOf(KeyField field) {
        int exact = names().indexOf(field.name());
        List<Integer> similar = columnsLike(field.name(), row);
        if (exact < 0 && similar.size() > 1) {
            throw new BadInputException(
                    row.line(),
                    "has several columns like " + BadInputException.quote(field.name()),
                    "write the name exactly as the header does");
        }
        return exact < 0 ? similar.get(0) : exact;
    }

    private static List<Integer> columnsLike(String name, Row row) {
        return IntStream.range(0, row.cells().size())
                .filter(i -> plain(row.cells().get(i)).equals(plain(name)))
                .boxed()
                .toList();
    }

    private static String plain(String name) {
        return Normalizer.normalize(name, Normalizer.Form.NFKC)
                .strip()
                .replaceAll("\\s+", " ")
                .toLowerCase(Locale.ROOT);
    }

    /** Joined files have a header each, perhaps behind a byte order mark. */
    boolean isRepeatedBy(Row other) {
        int last = row.cells().size() - 1;
        return last > 0
                && other.cells().size() == row.cells().size()
                && other.cells().subList(1, last + 1).equals(row.cells().subList(1, last + 1))
                && other.cells()
                        .get(0)
                        .replace("\uFEFF", "")
                        .replace("\"", "")
                        .equals(row.cells().get(0));
    }
}
