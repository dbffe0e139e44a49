/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.server.links;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.links.source.SourceCalls;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The sources of a node")
class ConfiguredSourcesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {"", "..", "../old", "a/../../old", "/etc/old", "a\\b", "C:old", "old\n", "old\0", ".hidden"})
    @DisplayName("have no name that could leave their directory")
    void names(String name) {
        assertTrue(new ConfiguredSources(Optional.of(Path.of("sources")), 2)
                .open(name)
                .isRefusedAs(Reason.INVALID_ARGUMENT));
    }

    @Test
    @DisplayName("are refused with the key to set, if the node has no directory")
    void unset() {
        Result<SourceCalls> opened = ConfiguredSources.of(Optional.empty(), 2).open("old-eu.1");

        assertTrue(opened.isRefusedAs(Reason.SOURCE_UNAVAILABLE));
        assertTrue(opened.toString().contains("set links.sources_dir"), opened.toString());
    }
}
