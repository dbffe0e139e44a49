/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import io.quorate.benchmarks.peers.Trial.Figures;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures several logs in turns, because the speed of a machine changes from minute to minute. {@code tools/compare}
 * starts it and describes the arguments.
 */
public final class Comparison {
    private static final String OF_CLIENT = "kafka-client.";

    private Comparison() {}

    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        Path root = Path.of(arguments[0]);
        Path directory = Path.of(arguments[1]);
        int rounds = Integer.parseInt(arguments[2]);
        Map<String, Contender> contenders =
                contenders(root, Arrays.stream(arguments).skip(3).toList());
        killNodesOnExit();

        Map<String, List<Figures>> results = new LinkedHashMap<>();
        for (int round = 1; round <= rounds; round++) {
            for (Map.Entry<String, Contender> contender : contenders.entrySet()) {
                try (Trial trial = new Trial(directory)) {
                    Figures figures = trial.run(contender.getValue());
                    results.computeIfAbsent(contender.getKey(), name -> new ArrayList<>())
                            .add(figures);
                    System.err.println("round " + round + ", " + contender.getKey() + ": " + figures);
                }
            }
        }
        System.out.println(
                "| | records/s | one record, ms | leader killed, ms | start, s | the disk's own longest flush, ms |");
        System.out.println("|---".repeat(6) + "|");
        results.forEach((name, trials) -> System.out.println(row(name, trials)));
    }

    public static void killNodesOnExit() {
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
    }

    /** Each contender gets ports of its own, so that they can run side by side. */
    static Map<String, Contender> contenders(Path root, List<String> names) {
        Map<String, Contender> contenders = new LinkedHashMap<>();
        for (String name : names) {
            contenders.putIfAbsent(name, contender(root, name, Contender.FIRST_BASE_PORT + 20 * contenders.size()));
        }
        return contenders;
    }

    public static Contender contender(Path root, String name, int basePort) {
        Path kafka = root.resolve("benchmarks/kafka/target/dependency");
        List<String> parts = List.of(name.split(",", -1));
        List<String> settings = new ArrayList<>();
        Map<String, String> ofClient = new LinkedHashMap<>();
        for (String setting : parts.subList(1, parts.size())) {
            if (setting.startsWith(OF_CLIENT)) {
                String[] pair = setting.substring(OF_CLIENT.length()).split("=", 2);
                ofClient.put(pair[0], pair[1]);
            } else {
                settings.add(setting);
            }
        }
        QuorateContender quorate = new QuorateContender(root.resolve("bin/quorate"), basePort, settings);
        return switch (parts.get(0)) {
            case "kafka" -> new KafkaContender(kafka, false, basePort, Contender.NODES, settings, ofClient);
            case "kafka-flushed" -> new KafkaContender(kafka, true, basePort, Contender.NODES, settings, ofClient);
            case "quorate" -> quorate;
            case "quorate-kafka" -> new KafkaPortContender(quorate, ofClient);
            case "quorate-tls" -> new SecuredContender(quorate);
            default -> {
                QuorateContender other =
                        new QuorateContender(Path.of(parts.get(0)).toAbsolutePath(), basePort, settings);
                yield Boolean.getBoolean("kafkaClient") ? new KafkaPortContender(other, ofClient) : other;
            }
        };
    }

    static String row(String name, List<Figures> trials) {
        return Stream.of(
                        name,
                        cell(trials, Figures::recordsPerSecond, "%,.0f"),
                        cell(trials, Figures::latencyMillis, "%.2f"),
                        cell(trials, Figures::failoverMillis, "%,.0f"),
                        cell(trials, Figures::startSeconds, "%.1f"),
                        cell(trials, Figures::flushMillis, "%,.0f"))
                .collect(Collectors.joining(" | ", "| ", " |"));
    }

    /** Returns the median, with the lowest and the highest value in brackets. */
    public static <T> String cell(List<T> trials, ToDoubleFunction<T> figure, String format) {
        double[] sorted = trials.stream().mapToDouble(figure).sorted().toArray();
        double median = (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
        return String.format(
                Locale.ROOT,
                format + " (" + format + " to " + format + ")",
                median,
                sorted[0],
                sorted[sorted.length - 1]);
    }
}
