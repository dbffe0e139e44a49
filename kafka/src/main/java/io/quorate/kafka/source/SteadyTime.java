/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.source;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;

/** The time for Kafka's client, whose timeouts would otherwise follow each jump of the machine's clock. */
final class SteadyTime implements Time {
    private final long startNanos = System.nanoTime();

    @Override
    public long milliseconds() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    @Override
    public long nanoseconds() {
        return System.nanoTime();
    }

    @Override
    public void sleep(long millis) {
        Time.SYSTEM.sleep(millis);
    }

    @Override
    public void waitObject(Object monitor, Supplier<Boolean> condition, long deadlineMillis) {
        throw new UnsupportedOperationException("only Kafka's producer waits like this");
    }
}
