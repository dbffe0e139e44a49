/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.append;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.cli.base.CliContext;
import io.quorate.cli.base.Durations;
import io.quorate.cli.data.PartitionTarget;
import io.quorate.client.ProducerConfig;
import java.time.Duration;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

@DisplayName("quorate append")
class AppendVerbTest {
    @ParameterizedTest(name = "{0}: {1} s")
    @CsvSource({"demo, 30", "demo --timeout 1s, 30", "demo --timeout 31s, 31", "demo --timeout 5m, 300"})
    @DisplayName("tries to deliver a record for as long as --timeout says, and at least for 30 s")
    void deliveryTimeout(String arguments, long seconds) {
        AppendVerb verb = new AppendVerb(CliContext.ofProcess());
        new CommandLine(verb).registerConverter(Duration.class, new Durations()).parseArgs(arguments.split(" "));

        ProducerConfig config = verb.producerConfig(PartitionTarget.parseWithoutOffset("demo"));

        assertEquals(Duration.ofSeconds(seconds), config.deliveryTimeout());
    }
}
