/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.testkit.TestCluster;
import io.quorate.testkit.WithQuorate;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

@DisplayName("A TypeScript client that is generated from the OpenAPI description")
@WithQuorate(nodes = 1, http = true)
@DisabledOnOs(OS.WINDOWS)
@Timeout(300)
@Tag("languages")
class TypeScriptTest {
    @Test
    @DisplayName("compiles strictly, appends once, reads in pages and searches")
    void runs(TestCluster cluster) throws Exception {
        String node = cluster.node(1).httpUri().toString();
        try (Program look = new Program(List.of("bash", "-c", "command -v node && test -d typescript/node_modules"))) {
            assertEquals(0, look.finish(), "needs Node.js, and npm ci in examples/typescript");
        }
        run("typescript/build", node);

        List<String> first = run("node", "typescript/orders.js", node, "orders");
        List<String> second = run("node", "typescript/orders.js", node, "orders");

        assertEquals(
                List.of(
                        "newest of ann: {\"id\":2,\"customer\":\"ann\"}",
                        "read {\"id\":0,\"customer\":\"ann\"}",
                        "read {\"id\":1,\"customer\":\"ben\"}",
                        "read {\"id\":2,\"customer\":\"ann\"}",
                        "stored 3, duplicate: false"),
                first.stream().sorted().toList());
        assertEquals("stored 3, duplicate: true", second.get(0));
        assertEquals(first.subList(1, 5), second.subList(1, second.size()));
    }

    private static List<String> run(String... command) throws Exception {
        try (Program program = new Program(List.of(command))) {
            return program.succeed();
        }
    }
}
