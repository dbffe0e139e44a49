/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.archive.status;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.v1.ArchiveDamage;
import io.quorate.v1.ArchiveHarm;
import io.quorate.v1.ArchiveProgress;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("A warning about damage to past times")
class BucketDamageTest {
    @ParameterizedTest
    @CsvSource({"5000, 00:00:06", "5999, 00:00:06", "6000, 00:00:07"})
    @DisplayName("names the first whole second after the last time that may fail:")
    void roundsUp(long millis, String shown) {
        ArchiveProgress node = ArchiveProgress.newBuilder()
                .addDamage(ArchiveDamage.newBuilder()
                        .setPartition("table/0")
                        .setHarm(ArchiveHarm.ARCHIVE_HARM_HISTORY)
                        .setBeforeMs(millis))
                .build();

        String findings = BucketDamage.findings(new TreeMap<>(Map.of(1, node)), harm -> true)
                .toString();

        assertTrue(findings.contains("to a time before 1970-01-01T" + shown + "Z may fail"), findings);
    }
}
