/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.benchmarks.peers.Trial.Figures;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("A comparison")
class ComparisonTest {
    @Test
    @DisplayName("reports the median and the range of each figure")
    void medians() {
        List<Figures> trials = List.of(
                new Figures(3, 9_000, 0.5, 100, 5),
                new Figures(1, 1_000, 4, 900, 700),
                new Figures(8, 2_000, 1, 200, 6));

        assertEquals(
                "| log | 2,000 (1,000 to 9,000) | 1.00 (0.50 to 4.00) | 200 (100 to 900) | 3.0 (1.0 to 8.0) | 6 (5 to 700) |",
                Comparison.row("log", trials));
    }

    @Test
    @DisplayName("never counts a failed record as a fast one")
    void failedRecord() {
        IOException refusal = new IOException("refused");
        Load load = new Load((record, done) -> done.accept(refusal));

        Exception thrown = assertThrows(IllegalStateException.class, () -> load.recordsPerSecond(10, Duration.ZERO));

        assertSame(refusal, thrown.getCause());
    }

    @Test
    @DisplayName("divides the first log by the last within each round")
    void ratios() {
        List<Map<String, Double>> first = List.of(Map.of("r", 10.0), Map.of("r", 40.0), Map.of("r", 90.0));
        List<Map<String, Double>> last = List.of(Map.of("r", 10.0), Map.of("r", 80.0), Map.of("r", 30.0));

        assertEquals(
                List.of(
                        "| 1 | 20 discarding readers following | r | 40 (10 to 90) | 30 (10 to 80) | 1.00 (0.50 to 3.00) |"),
                PartitionComparison.rows(Workload.parse("fanout-discard:1x20"), List.of(first, last)));
    }

    @Test
    @DisplayName("has a row for each percentile, and shows no figure of a log that has failed")
    void percentiles() {
        double[] latencies = IntStream.range(0, 200).asDoubleStream().toArray();

        assertEquals(
                List.of(
                        "| 1,000 | 2,000 per second | p50, ms | 100.00 (100.00 to 100.00) | failed | none |",
                        "| 1,000 | 2,000 per second | p99, ms | 198.00 (198.00 to 198.00) | failed | none |"),
                PartitionComparison.rows(
                        Workload.parse("steady:1000"), List.of(List.of(Workload.percentiles(latencies)), List.of())));
    }

    @Test
    @DisplayName("takes p99.9 and the longest wait from the end of the sorted waits")
    void tail() {
        double[] waits = IntStream.range(0, 5_000).asDoubleStream().toArray();

        assertEquals(4_995, Pressure.percentile(waits, 999));
        assertEquals(4_999, Pressure.percentile(waits, 1_000));
    }

    @Test
    @DisplayName(
            "counts a round that did not reach a rate as the slowest, so that most rounds must reach it for a median")
    void saturated() {
        List<Map<String, Double>> mostly = List.of(Map.of("p50", 1.0), Map.of(), Map.of("p50", 3.0));
        List<Map<String, Double>> seldom = List.of(Map.of("p50", 2.0), Map.of(), Map.of());

        assertEquals(
                List.of(
                        "| 10 | to a consumer in a group | p50 | 3.00 (1.00 to none) | none (2.00 to none) | 0.50 (0.50 to 0.50) |"),
                PartitionComparison.rows(Workload.parse("group:10"), List.of(mostly, seldom)));
    }

    @Test
    @DisplayName("counts a stall of the writer for every record that was due meanwhile")
    void noCoordinatedOmission() throws InterruptedException {
        Load load = new Load((record, done) -> done.accept(null));

        double[] waits = load.latenciesMillis(1_000, sent -> {
            long start = System.nanoTime();
            while (sent == 1 && System.nanoTime() - start < 20_000_000) {
                Thread.onSpinWait();
            }
            return sent < 11;
        });

        assertEquals(11, waits.length);
        assertTrue(
                waits[1] >= 10, () -> "ten records were due in the first half of the stall: " + Arrays.toString(waits));
    }
}
