/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.input;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.data.WideLine;
import java.nio.charset.Charset;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What the first bytes of a file say about it. */
public final class Signature {
    /** Enough bytes to tell a compressed file, a workbook and an encoding. */
    static final int BYTES = 6;

    private static final Charset UTF_32LE = Charset.forName("UTF-32LE");
    private static final Charset UTF_32BE = Charset.forName("UTF-32BE");
    private static final Pattern JSON_OVER_LINES = Pattern.compile("\\s*+(\\[\\s*+\\{|[\\[{][ \\t]*+\\r?\\n)");
    private static final Pattern COPY = Pattern.compile("\\{\"topic\":\"[^\"]++\",\"partition\":\\d++,\"offset\":");
    private static final Pattern UTF_16_LOW_FIRST = Pattern.compile("([^\0]\0){3}");
    private static final Pattern UTF_16_HIGH_FIRST = Pattern.compile("(\0[^\0]){3}");

    private record Container(String hex, String name, String cure) {}

    private static final List<Container> CONTAINERS = List.of(
            new Container("504b0304", "a zip archive or a workbook", "unpack it, or save the sheet as CSV"),
            new Container("d0cf11e0", "an Excel workbook", "save the sheet as CSV"),
            new Container("5041523115", "a Parquet file", "export it as CSV or JSON lines"),
            new Container("28b52ffd", "compressed with zstd", "pipe it through zstdcat"),
            new Container("fd377a585a00", "compressed with xz", "pipe it through xzcat"),
            new Container("425a68393141", "compressed with bzip2", "pipe it through bzcat"));

    /** One character for each byte. */
    private final String start;

    public Signature(byte[] start) {
        this.start = new String(start, ISO_8859_1);
    }

    private boolean beginsWith(byte[] bytes) {
        return start.startsWith(new String(bytes, ISO_8859_1));
    }

    boolean isGzip() {
        return beginsWith(HexFormat.of().parseHex("1f8b08"));
    }

    private Optional<Container> container() {
        return CONTAINERS.stream()
                .filter(each -> beginsWith(HexFormat.of().parseHex(each.hex())))
                .findFirst();
    }

    void refuseContainer() {
        container().ifPresent(found -> {
            throw new BadInputException(1, "is no text: the file is " + found.name(), found.cure());
        });
    }

    /** The encoding that a byte order mark names, or that the zero bytes of UTF-16 show. */
    Optional<Charset> charset() {
        // The mark of UTF-32LE begins with that of UTF-16LE.
        return Stream.of(UTF_32LE, UTF_32BE, UTF_16LE, UTF_16BE, UTF_8)
                .filter(charset -> beginsWith("\uFEFF".getBytes(charset)))
                .findFirst()
                .or(() -> Optional.of(UTF_16LE)
                        .filter(_ -> UTF_16_LOW_FIRST.matcher(start).lookingAt()))
                .or(() -> Optional.of(UTF_16BE)
                        .filter(_ -> UTF_16_HIGH_FIRST.matcher(start).lookingAt()));
    }

    /** Why the bytes between newlines are probably not the records that the user wants. It follows the file's name. */
    public Optional<String> doubtAboutLines() {
        if (isGzip()) {
            return Optional.of("is compressed with gzip, and is stored so; --input text unpacks it");
        }
        if (container().isPresent()) {
            return container().map(found -> "is " + found.name() + ", and is stored so; " + found.cure());
        }
        if (charset().isPresent()) {
            return charset()
                    .map(charset -> charset.equals(UTF_8)
                            ? "begins with a byte order mark, which stays in the first record; --input text removes it"
                            : "is in " + charset + ", and its bytes are stored; --input text converts it to UTF-8");
        }
        if (COPY.matcher(start).lookingAt() || WideLine.begins(start)) {
            return Optional.of("looks like the records of a topic, but each line becomes a value; --input "
                    + (start.startsWith("{") ? "json" : "wide") + " copies them with their keys and headers");
        }
        if (JSON_OVER_LINES.matcher(start).lookingAt()) {
            return Optional.of(
                    "looks like a JSON array or indented JSON, but each line becomes a record; --input objects"
                            + " makes one of each object");
        }
        if (start.contains("\r\n")) {
            return Optional.of("has CRLF line ends, and each CR stays in its record; --input text removes it");
        }
        if (start.indexOf('\n') < 0 && start.indexOf('\r') < start.lastIndexOf('\r')) {
            return Optional.of("has CR line ends, which do not end a record; with --input text they do");
        }
        return Optional.empty();
    }
}
