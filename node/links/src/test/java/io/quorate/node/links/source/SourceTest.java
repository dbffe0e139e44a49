/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.source;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.node.links.source.SourceCalls.Distance;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The source of a link")
class SourceTest {
    @ParameterizedTest(name = "{0} ms and {1} bytes: {2}")
    @CsvSource({"100, 102400, 1000 KiB/s", "100, -1, none", "100, 4194304, none", "19, 102400, none", "0, 102400, none"
    })
    @DisplayName("is named as slow only if it is far away, and has a small send buffer")
    void slowness(long millis, long bytes, String rate) {
        assertEquals(
                rate,
                Source.slownessOf(new Distance(millis, bytes))
                        .map(text -> text.replaceAll(".*about |;.*", ""))
                        .orElse("none"));
    }
}
