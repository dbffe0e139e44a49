/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import io.quorate.logstore.io.DeviceCounters;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bytes and the operations of a device from second to second. At a limit, the limited rate stays steady, while the
 * other one moves with the size of the operations.
 */
final class DeviceRates {
    /** A throttle works in slices of time, so both rates jump in shorter intervals. */
    private static final long LEAST_INTERVAL_NANOS = 900_000_000;

    /** A rate that moves by a smaller part of its mean counts as steady. */
    private static final double NOISE = 0.005;

    private static final double CLEARLY = 2;

    /** With larger operations, the usual volumes of clouds run out of bytes first: gp3 has 125 MiB/s for 3,000 of them. */
    private static final long LARGE_OPERATION_BYTES = 40 << 10;

    private final List<Double> bytes = new ArrayList<>();
    private final List<Double> operations = new ArrayList<>();
    private @Nullable DeviceCounters earlier;
    private long earlierNanos;

    void add(DeviceCounters counters, long nanos) {
        if (earlier != null) {
            double interval = nanos - earlierNanos;
            if (interval < LEAST_INTERVAL_NANOS) {
                return;
            }
            DeviceCounters work = counters.since(earlier);
            bytes.add((work.readBytes() + work.writtenBytes()) / interval);
            operations.add(work.operations() / interval);
        }
        earlier = counters;
        earlierNanos = nanos;
    }

    /** @param work that of the whole time, which decides if neither rate is clearly the steadier one */
    boolean isLimitedByOperations(DeviceCounters work) {
        double ofBytes = variation(bytes);
        double ofOperations = variation(operations);
        if (ofBytes > CLEARLY * ofOperations || ofOperations > CLEARLY * ofBytes) {
            return ofOperations < ofBytes;
        }
        return work.readBytes() + work.writtenBytes() < LARGE_OPERATION_BYTES * work.operations();
    }

    /** The mean deviation from the mean, as a part of it. */
    private static double variation(List<Double> rates) {
        double mean = rates.stream().mapToDouble(rate -> rate).average().orElse(0);
        double deviation = rates.stream()
                .mapToDouble(rate -> Math.abs(rate - mean))
                .average()
                .orElse(0);
        return mean <= 0 ? NOISE : Math.max(NOISE, deviation / mean);
    }
}
