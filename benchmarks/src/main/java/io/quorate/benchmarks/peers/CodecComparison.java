/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.quorate.client.Compression;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures the codecs in turns on one cluster, with the lines of real logs. {@code tools/codecs} starts it. */
public final class CodecComparison {
    private static final int WARM_UP_ROUNDS = 4;
    private static final int ROUNDS = 5;
    private static final int MAX_INPUT_BYTES = 16 << 20;

    private CodecComparison() {}

    /** The arguments are the launcher, the directory for the nodes, the ms of each round, and the log files. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        Duration length = Duration.ofMillis(Long.parseLong(arguments[2]));
        List<byte[]> lines = linesOf(List.of(arguments).subList(3, arguments.length));
        if (lines.size() < CodecTrial.IN_FLIGHT) {
            System.err.println("codecs: the logs have " + lines.size() + " lines; give at least " + CodecTrial.IN_FLIGHT
                    + ", so that no batch repeats a line");
            System.exit(2);
        }
        try (Trial cluster = new Trial(Path.of(arguments[1]))) {
            QuorateContender quorate = new QuorateContender(Path.of(arguments[0]), Contender.FIRST_BASE_PORT);
            cluster.start(quorate);
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::kill));
            List<CodecTrial> codecs = Stream.of(Compression.values())
                    .map(compression -> new CodecTrial(cluster, quorate, compression))
                    .toList();
            try {
                for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
                    for (CodecTrial codec : codecs) {
                        codec.run(lines, length, round < WARM_UP_ROUNDS);
                    }
                }
            } finally {
                codecs.forEach(CodecTrial::close);
            }
            cluster.kill();
            print(lines, codecs);
        }
    }

    /** Splits the first bytes of each file at newlines. ISO 8859-1 keeps every byte, in any encoding. */
    private static List<byte[]> linesOf(List<String> files) throws IOException {
        List<byte[]> lines = new ArrayList<>();
        for (String file : files) {
            try (InputStream in = Files.newInputStream(Path.of(file))) {
                String text = new String(in.readNBytes(MAX_INPUT_BYTES / files.size()), ISO_8859_1);
                Pattern.compile("\n").splitAsStream(text).forEach(line -> lines.add(line.getBytes(ISO_8859_1)));
            }
        }
        return lines;
    }

    private static void print(List<byte[]> lines, List<CodecTrial> codecs) throws IOException {
        System.out.printf(
                Locale.ROOT,
                "%,d lines of %.1f bytes on average. Bytes are per record and copy; CPU is in s per million records.%n%n",
                lines.size(),
                lines.stream().mapToInt(line -> line.length).average().orElseThrow());
        System.out.println("| codec | written/s | read/s | batch bytes on the wire | bytes on disk | CPU of producer"
                + " | CPU of nodes | CPU of reader |\n|---|---|---|---|---|---|---|---|");
        for (CodecTrial codec : codecs) {
            System.out.println(codec.row());
        }
    }
}
