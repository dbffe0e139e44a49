/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.logstore.io.DeviceCounters;
import io.quorate.node.api.ClusterView.Saturation;
import io.quorate.v1.Disk;
import io.quorate.v1.DiskSaturation;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A device")
class DeviceLoadTest {
    private static final long MIB = 1 << 20;

    private final DeviceLoad load = new DeviceLoad();

    private void read(int second, long mebibytes, long operations, long busyMillis, long operationMillis) {
        load.onCounters(
                Optional.of(new DeviceCounters("7:0", 0, mebibytes * MIB, operations, busyMillis, operationMillis)),
                TimeUnit.SECONDS.toNanos(second));
    }

    @ParameterizedTest(name = "{0}: {5}")
    @CsvSource({
        "a full volume, 100, 1000, 5000, 90000, true",
        "a volume with pauses, 100, 1000, 4000, 90000, false",
        "short pauses and a long queue, 100, 1000, 4300, 90000, true",
        "short pauses and a short queue, 100, 1000, 4400, 17500, false",
        "one flush after the other, 100, 1000, 5000, 5000, false",
        "a local SSD with a deep queue, 100, 100000, 5000, 90000, false",
        "a node that hardly writes, 5, 1000, 5000, 90000, false",
        "no operation has ended, 100, 0, 5000, 90000, false"
    })
    @DisplayName("is at its limit if it is hardly idle, and the slow operations of a busy node queue up")
    void rule(
            String situation,
            long ownMebibytes,
            long operations,
            long busyMillis,
            long operationMillis,
            boolean isAtLimit) {
        read(0, 0, 0, 0, 0);
        load.onQueued(ownMebibytes * MIB);
        read(5, 125, operations, busyMillis, operationMillis);

        assertEquals(isAtLimit ? Optional.of(new Saturation(25 * MIB, 200, 90)) : Optional.empty(), load.saturation());
    }

    @Test
    @DisplayName("keeps its verdict for one window, and has none without counters")
    void windows() {
        for (int second : new int[] {0, 5, 6, 10}) {
            load.onQueued(100 * MIB);
            long busySeconds = Math.min(second, 5);
            read(second, 25 * busySeconds, 200 * busySeconds, 1000 * busySeconds, 18_000 * busySeconds);
            assertEquals(second == 5 || second == 6, load.saturation().isPresent(), "second " + second);
        }
        load.onQueued(100 * MIB);
        read(15, 250, 2000, 10_000, 180_000);

        load.onCounters(Optional.empty(), TimeUnit.SECONDS.toNanos(16));

        assertEquals(Optional.empty(), load.saturation());
    }

    @Test
    @DisplayName("at its limit is reported with the bytes of level 4")
    void bytes() {
        Disk disk = Disk.newBuilder()
                .setSaturation(DiskSaturation.newBuilder()
                        .setBytesPerSecond(1)
                        .setOperationsPerSecond(2)
                        .setOperationMs(3))
                .build();

        assertEquals("2a06080110021803", HexFormat.of().formatHex(disk.toByteArray()));
    }
}
