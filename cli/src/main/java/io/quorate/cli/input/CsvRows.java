/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.CsvRecord;
import de.siegmar.fastcsv.reader.CsvRecordHandler;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import de.siegmar.fastcsv.reader.FieldModifier;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows of CSV that are not empty. Space around a cell is dropped unless it is within quotes. */
final class CsvRows {
    /** Bounds the memory that a quote without an end takes. */
    private static final int MAX_ROW_CHARS = 4 << 20;

    private static final int READ_CHARS = 8 << 10;
    private static final int MAX_CELLS = 16_384;
    private static final String QUOTING = "put the whole cell in quotes, and write each quote within it twice";

    /** @param line in which the row begins */
    record Row(List<String> cells, long line) {
        long filled() {
            return cells.stream().filter(cell -> !cell.isEmpty()).count();
        }
    }

    /** FastCSV has one exception for all mistakes. So this class keeps the limits itself, and notes the end of the text. */
    private final class Watched extends Reader {
        private final Reader text;

        Watched(Reader text) {
            this.text = text;
        }

        @Override
        public int read(char[] into, int offset, int length) throws IOException {
            if (rowChars > MAX_ROW_CHARS) {
                throw tooLarge();
            }
            int count = text.read(into, offset, Math.min(length, READ_CHARS));
            atEnd = count < 0;
            rowChars += Math.max(0, count);
            return count;
        }

        @Override
        public void close() throws IOException {
            text.close();
        }
    }

    private final Iterator<CsvRecord> records;
    private final long linesBefore;

    /** The line in which the next row begins. */
    private long line;

    /** The characters that FastCSV has taken since the last row. It reads ahead by {@link #READ_CHARS} at most. */
    private int rowChars;

    private boolean atEnd;

    /** @param linesBefore the lines of the file that precede this text */
    CsvRows(Reader text, char separator, long linesBefore) {
        FieldModifier stripping = new FieldModifier() {
            @Override
            public String modify(long startingLine, int index, boolean quoted, String cell) {
                if (index >= MAX_CELLS) {
                    throw tooLarge();
                }
                return quoted ? cell : cell.strip();
            }
        };
        this.records = CsvReader.builder()
                .fieldSeparator(separator)
                .skipEmptyLines(false)
                .trimWhitespacesAroundQuotes(true)
                .allowUnclosedQuote(false)
                .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
                .missingFieldStrategy(FieldMismatchStrategy.IGNORE)
                .maxBufferSize(2 * MAX_ROW_CHARS)
                .build(
                        CsvRecordHandler.of(handler -> handler.maxFields(2 * MAX_CELLS)
                                .maxFieldSize(2 * MAX_ROW_CHARS)
                                .maxRecordSize(2 * MAX_ROW_CHARS)
                                .fieldModifier(stripping)),
                        new Watched(text))
                .iterator();
        this.linesBefore = linesBefore;
        this.line = linesBefore + 1;
    }

    /** Null at the end. */
    @Nullable
    Row next() throws IOException {
        try {
            while (records.hasNext()) {
                CsvRecord record = records.next();
                rowChars = 0;
                Row row = new Row(record.getFields(), linesBefore + record.getStartingLineNumber());
                line = row.line()
                        + 1
                        + row.cells().stream().mapToLong(CsvRows::lineEnds).sum();
                if (row.filled() > 0) {
                    return row;
                }
            }
            return null;
        } catch (UncheckedIOException e) {
            throw new IOException(
                    e.getCause() == null ? e.getMessage() : e.getCause().getMessage(), e);
        } catch (CsvParseException e) {
            throw explained(e);
        }
    }

    private static long lineEnds(String cell) {
        return cell.indexOf('\n') < 0 && cell.indexOf('\r') < 0
                ? 0
                : (cell + ".").lines().count() - 1;
    }

    /** FastCSV wraps every failure. Its own ones are about quotes, and only an open quote makes it read to the end. */
    private BadInputException explained(CsvParseException wrapper) {
        Throwable cause = wrapper.getCause() == null ? wrapper : wrapper.getCause();
        if (cause instanceof BadInputException known) {
            return known;
        }
        if (!(cause instanceof CsvParseException)) {
            throw cause instanceof RuntimeException foreign ? foreign : wrapper;
        }
        return new BadInputException(
                line,
                atEnd ? "has a quote that is never closed" : "has a cell that goes on behind its closing quote",
                QUOTING);
    }

    private BadInputException tooLarge() {
        return new BadInputException(
                line,
                "begins a row of more than " + MAX_ROW_CHARS + " characters or " + MAX_CELLS + " cells",
                "look for a quote that is never closed");
    }
}
