/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.input.CsvRows.Row;
import io.quorate.cli.output.Json;
import io.quorate.client.LogRecord;
import java.io.IOException;
import java.io.PushbackReader;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes a record of each row of CSV. The value is a JSON object of strings, by the names of the columns. So it is the
 * same for every separator, quoting and encoding, and its reader needs no header.
 */
final class CsvRecords implements RecordSource {
    /** The header is searched in this many lines and characters. */
    private static final int START_LINES = 100;

    private static final int START_CHARS = 1 << 20;
    private static final Pattern SEPARATOR_LINE = Pattern.compile("(?i)\"?sep=([^\"\\r\\n])\"?[,;\\t]*+(?=[\\r\\n])");
    private static final Pattern TOTAL = Pattern.compile("(?i)(grand )?(totals?|sum):?");

    private final CsvRows rows;
    private final CsvHeader header;
    private final List<String> names;
    private final @Nullable KeyField field;
    private final int keyColumn;
    private final Consumer<String> remarks;
    private @Nullable Row previous;

    private CsvRecords(CsvRows rows, CsvHeader header, @Nullable KeyField field, Consumer<String> remarks) {
        this.rows = rows;
        this.header = header;
        this.names = header.names();
        this.field = field;
        this.keyColumn = field == null ? -1 : header.columnOf(field);
        this.remarks = remarks;
    }

    /**
     * @param separator null: the file shows it
     * @param remarks   gets sentences that follow the file's name
     */
    static RecordSource open(
            TextInput in, @Nullable Character separator, @Nullable KeyField field, Consumer<String> remarks)
            throws IOException {
        long linesBefore = in.line() - 1;
        StringBuilder read = new StringBuilder();
        while (read.length() < START_CHARS && in.line() <= linesBefore + START_LINES && in.peek() >= 0) {
            read.append((char) in.read());
        }
        String start = read.toString();
        String separators = separator == null ? ",;\t|" : separator.toString();
        Matcher declared = SEPARATOR_LINE.matcher(start);
        if (declared.lookingAt()) {
            separators = separator == null ? declared.group(1) : separators;
            start = start.substring(declared.end());
        }
        if (start.isBlank() && in.peek() < 0) {
            return () -> null;
        }
        CsvHeader header = CsvHeader.find(start, linesBefore, separators, field);
        PushbackReader whole = new PushbackReader(in, start.length());
        whole.unread(start.toCharArray());
        CsvRows rows = new CsvRows(whole, header.separator(), linesBefore);
        for (int i = 0; i <= header.above().size(); i++) {
            rows.next();
        }
        if (!header.above().isEmpty()) {
            remarks.accept("has its header in line " + header.row().line() + "; the lines above it are not appended");
        }
        return new CsvRecords(rows, header, field, remarks);
    }

    @Override
    public @Nullable InputRecord next() throws IOException {
        Row row = rows.next();
        if (row == null) {
            // In a table of one column, the last row may have a separator and so look like a header.
            if (previous == null && field == null && !header.above().isEmpty()) {
                throw new BadInputException(
                        header.row().line(),
                        "looks like the header, but has no rows below it",
                        "if it is a cell, put it in quotes; if it is the header, add --skip-lines "
                                + (header.row().line() - 1));
            }
            if (previous != null && TOTAL.matcher(previous.cells().get(0)).matches()) {
                remarks.accept("seems to end with a row of totals, in line " + previous.line()
                        + "; it is a record like the others");
            }
            return null;
        }
        previous = row;
        byte[] value = Json.write(objectOf(row)).getBytes(UTF_8);
        if (field == null) {
            return new InputRecord(LogRecord.of(value), row.line());
        }
        String key = row.cells().get(keyColumn);
        return new InputRecord(field.record(key.isEmpty() ? null : key.getBytes(UTF_8), value, row.line()), row.line());
    }

    private Map<String, Object> objectOf(Row row) {
        if (row.cells().size() != names.size()) {
            throw new BadInputException(
                    row.line(),
                    "has " + row.cells().size() + (row.cells().size() == 1 ? " cell" : " cells")
                            + ", but the header in line " + header.row().line() + " has " + names.size(),
                    "put a cell in quotes if it contains " + Json.write("" + header.separator())
                            + "; --skip-lines N passes over the lines above the header");
        }
        if (header.isRepeatedBy(row)) {
            throw new BadInputException(row.line(), "repeats the header", "remove it, or name the files one by one");
        }
        Map<String, Object> object = new LinkedHashMap<>();
        for (int i = 0; i < names.size(); i++) {
            String cell = row.cells().get(i);
            if (!names.get(i).isEmpty()) {
                object.put(names.get(i), cell);
            } else if (!cell.isEmpty()) {
                throw new BadInputException(
                        row.line(),
                        "has a value in column " + (i + 1) + ", which has no name in line "
                                + header.row().line(),
                        "name the column; --skip-lines N passes over the lines above the header");
            }
        }
        return object;
    }
}
