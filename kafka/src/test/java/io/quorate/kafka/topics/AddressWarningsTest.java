/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.kafka.topics.Brokers.Broker;
import io.quorate.node.door.login.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The warning about an advertised address")
class AddressWarningsTest {
    @ParameterizedTest(name = "{0} is sent to {1}: {2}")
    @CsvSource({
        "192.0.2.7, localhost, 1",
        "192.0.2.7, 127.0.0.1, 1",
        "192.0.2.7, ::1, 1",
        "192.0.2.7, 0.0.0.0, 1",
        "192.0.2.7, 127.example, 0",
        "192.0.2.7, 192.0.2.1, 0",
        "127.0.0.1, localhost, 0",
        "0:0:0:0:0:0:0:1, localhost, 0"
    })
    @DisplayName("comes once, and only if a remote client is sent to its own machine")
    void once(String client, String advertised, int warnings) {
        List<String> log = new ArrayList<>();
        AddressWarnings addresses = new AddressWarnings(log::add);

        for (int port = 1; port <= 3; port++) {
            addresses.onListed(
                    List.of(new Broker(2, advertised, 9092, null)), new Origin(client, port, false, Optional.empty()));
        }

        assertEquals(
                warnings,
                log.stream()
                        .filter(line -> line.contains("set kafka.advertise of node 2"))
                        .count());
    }
}
