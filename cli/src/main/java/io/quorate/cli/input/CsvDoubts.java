/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import io.quorate.cli.input.CsvRows.Row;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;

/**
 * Looks for a second reading of a table, in all that no option has settled. The table is read as RFC 4180 says. If
 * another dialect fits all of the file as well, it is refused at its end, which is before anything is appended. If that
 * dialect fits but is rare, the user gets a warning. A field that names a line is 0 until there is one.
 */
final class CsvDoubts {
    private final CsvOptions options;
    private final CsvHeader header;
    private final int keyColumn;
    private final QuoteDoubts quotes;
    private long rows;

    private long escapeLine;

    /** Whether a backslash stands where text hardly has one, and whether it stands so unless the text is JSON. */
    private boolean hasSureEscape;

    private boolean hasLikelyEscape;

    /** Whether a backslash cannot be an escape, as in {@code C:\Users}. Then none is. */
    private boolean hasPlainBackslash;

    private long spaceLine;
    private long spaceInKeyLine;
    private long rowsWithSpaceBehindSeparators;
    private long hashLine;
    private long commentLine;
    private long emptyLine;

    private final BitSet columnsWithNumbers = new BitSet();
    private final BitSet columnsWithText = new BitSet();
    private long nameAsCellLine;

    /** @param keyColumn -1 if there is none */
    CsvDoubts(CsvOptions options, CsvHeader header, int keyColumn) {
        this.options = options;
        this.header = header;
        this.keyColumn = keyColumn;
        this.quotes = new QuoteDoubts(options, header);
        if (header.isInFile()) {
            noteBackslashes(header.row());
        }
    }

    /** The earlier of two lines. */
    static long first(long known, boolean applies, Row row) {
        return known == 0 && applies ? row.line() : known;
    }

    void noteLeftOut(Row empty) {
        emptyLine = first(
                emptyLine,
                empty.cells().size() == header.width() || !empty.quoted().isEmpty(),
                empty);
        quotes.note(empty);
    }

    void note(Row row) {
        rows++;
        quotes.note(row);
        noteBackslashes(row);
        noteSpaces(row);
        if (!row.quoted().get(0)) {
            hashLine = first(hashLine, row.written().get(0).startsWith("#"), row);
            commentLine = first(commentLine, row.written().get(0).startsWith("# "), row);
        }
        if (isHeaderGuessed()) {
            noteKinds(row);
        }
    }

    private void noteBackslashes(Row row) {
        for (int i = 0; i < row.written().size(); i++) {
            String cell = row.written().get(i);
            if (cell.equals("\\N")) {
                escapeLine = first(escapeLine, true, row);
                hasSureEscape = true;
                continue;
            }
            for (int at = cell.indexOf('\\'); at >= 0; at = cell.indexOf('\\', at + 2)) {
                escapeLine = first(escapeLine, true, row);
                if (at + 1 < cell.length()) {
                    noteEscape(cell.charAt(at + 1), row.quoted().get(i));
                } else {
                    // If it escaped a separator or a line end, a wider row would have the wrong number of cells.
                    hasSureEscape |= header.width() == 1;
                }
            }
        }
    }

    private void noteEscape(char next, boolean isQuoted) {
        hasPlainBackslash |= !MaskedText.isEscape(next, header.separator());
        hasSureEscape |= next == '\n' || next == '\r' || (next == '"' && !isQuoted);
        hasLikelyEscape |= next == '\\' || header.separator() == '\t';
    }

    private void noteSpaces(Row row) {
        List<String> written = row.written();
        int spaced = 0;
        for (int i = 0; i < written.size(); i++) {
            String cell = written.get(i);
            if (!row.quoted().get(i) && cell.strip().length() < cell.length()) {
                spaceLine = first(spaceLine, true, row);
                spaceInKeyLine = first(spaceInKeyLine, i == keyColumn, row);
                spaced += i > 0 && cell.startsWith(" ") ? 1 : 0;
            }
        }
        rowsWithSpaceBehindSeparators += spaced > 0 && spaced == written.size() - 1 ? 1 : 0;
    }

    private boolean isHeaderGuessed() {
        return header.isInFile() && options.headerLine().isEmpty() && keyColumn < 0;
    }

    private void noteKinds(Row row) {
        for (int i = 0; i < Math.min(header.width(), row.cells().size()); i++) {
            String cell = row.cells().get(i);
            if (!cell.isEmpty()) {
                if (!columnsWithText.get(i)) {
                    (CsvHeader.isNumber(cell) ? columnsWithNumbers : columnsWithText).set(i);
                }
                nameAsCellLine =
                        first(nameAsCellLine, cell.equals(header.row().cells().get(i)), row);
            }
        }
    }

    /**
     * Call it behind the last row.
     *
     * @throws BadInputException if the table can be read in two ways
     */
    void settle(Consumer<String> remarks) {
        quotes.settle(remarks);
        if (!options.namesEscape() && escapeLine > 0 && !hasPlainBackslash) {
            settleBackslashes(remarks);
        }
        if (!options.namesComment() && hashLine > 0) {
            settleComments(remarks);
        }
        if (options.spaces().isEmpty() && spaceLine > 0) {
            settleSpaces(remarks);
        }
        if (isHeaderGuessed()) {
            settleHeader(remarks);
        }
        if (emptyLine > 0) {
            remarks.accept("has an empty row in line " + emptyLine
                    + ", and such rows are left out; --keep-empty-rows makes records of them");
        }
    }

    private void settleBackslashes(Consumer<String> remarks) {
        if (hasSureEscape || (hasLikelyEscape && !quotes.hasDoubledQuote())) {
            throw new BadInputException(
                    escapeLine,
                    "has a backslash, which may be text or an escape",
                    "--escape backslash reads the escapes of MySQL and PostgreSQL; --escape none keeps the backslashes");
        }
        remarks.accept("has a backslash in line " + escapeLine
                + ", which is kept; --escape backslash reads it as an escape, and --escape none gives no warning");
    }

    private void settleComments(Consumer<String> remarks) {
        String cure = "--comment '#' leaves out such lines; with --comment none they are records";
        if (commentLine > 0) {
            throw new BadInputException(commentLine, "begins with #, and may be a comment or a row", cure);
        }
        remarks.accept("has a row that begins with #, in line " + hashLine + ", and it is a record; " + cure);
    }

    private void settleSpaces(Consumer<String> remarks) {
        if (header.isPadded()) {
            remarks.accept("has spaces around its cells, which are dropped; --spaces keep keeps them, and"
                    + " --spaces trim gives no warning");
        } else if (spaceInKeyLine > 0 || (rows > 1 && rowsWithSpaceBehindSeparators == rows)) {
            throw new BadInputException(
                    spaceInKeyLine > 0 ? spaceInKeyLine : spaceLine,
                    "has space around " + (spaceInKeyLine > 0 ? "its key" : "a cell") + ", which may be a part of it",
                    "choose --spaces keep or --spaces trim");
        } else {
            remarks.accept("has space around a cell in line " + spaceLine
                    + ", which is kept; --spaces trim drops it, and --spaces keep gives no warning");
        }
    }

    /** A name above a column of numbers shows a header. In a table of text, a header looks like any row. */
    private void settleHeader(Consumer<String> remarks) {
        Row names = header.row();
        if (columnsWithNumbers.stream()
                .anyMatch(i -> !columnsWithText.get(i)
                        && CsvHeader.isName(names.cells().get(i)))) {
            return;
        }
        if (nameAsCellLine > 0) {
            throw new BadInputException(
                    names.line(),
                    "may be no header: line " + nameAsCellLine + " has one of its cells too",
                    CsvHeader.headerOrNot(names));
        }
        remarks.accept("is taken to have its header in line " + names.line() + ": " + names.shown() + "; "
                + CsvHeader.headerOrNot(names));
    }
}
