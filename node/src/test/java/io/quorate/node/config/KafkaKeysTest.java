/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@DisplayName("The keys for Kafka's clients")
class KafkaKeysTest {
    private static NodeConfig load(String settings) {
        String all = "cluster.id=c node.id=1 cluster.nodes=1@n1:7500 data.dir=d client.advertise=log.example:7400 ";
        return NodeConfigLoader.load(Optional.empty(), Map.of(), List.of((all + settings).split(" ")));
    }

    @ParameterizedTest(name = "\"{1}\" for \"{0}\"")
    @DisplayName("advertise")
    @CsvSource({
        "'', ''",
        "kafka.listen=10.0.0.1:9092, 10.0.0.1:9092",
        "kafka.listen=0.0.0.0:9092, log.example:9092",
        "kafka.listen=0.0.0.0:9092 kafka.advertise=outside.example:19092, outside.example:19092"
    })
    void advertised(String settings, String address) {
        assertEquals(address, load(settings).settings().kafkaAddress());
    }

    @ParameterizedTest
    @DisplayName("refuse an address that no client can reach")
    @CsvSource({
        "kafka.advertise=log.example:9092, set kafka.listen too",
        "kafka.listen=0.0.0.0:9092 kafka.advertise=0.0.0.0:9092, cannot connect to a wildcard"
    })
    void unreachable(String settings, String cause) {
        ConfigException refusal = assertThrows(ConfigException.class, () -> load(settings));

        assertTrue(refusal.getMessage().contains(cause), refusal.getMessage());
    }
}
