/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.nodes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@DisplayName("The command of a rolling restart")
class NodeCommandTest {
    private static List<Node> nodes(String... addresses) {
        return IntStream.range(0, addresses.length)
                .mapToObj(at -> Node.newBuilder()
                        .setNodeId(at + 1)
                        .setPeerAddress(addresses[at])
                        .build())
                .toList();
    }

    @Test
    @DisplayName("gets the id and host of each node, and keeps the shell's variables")
    void fillsIn() {
        assertEquals(
                Map.of(1, "ssh log-1.example up 1 ${id}", 2, "ssh fd00::2 up 2 ${id}"),
                new NodeCommand("ssh {host} up {id} ${id}").forEach(nodes("log-1.example:7500", "[fd00::2]:7500")));
    }

    @Test
    @DisplayName("is refused if a host would be more than text for the shell or for ssh")
    void refusesSpecialCharacters() {
        for (String host : List.of("a;b", "$(a)", "`a`", "a b", "a'b", "a\nb", "-a", "*", "{id}", "")) {
            List<Node> nodes = nodes("log-1:7500", host + ":7500");

            CliException refusal = assertThrows(CliException.class, () -> new NodeCommand("ssh {host}").forEach(nodes));

            assertEquals(ExitCode.PRECONDITION, refusal.exitCode(), host);
            assertEquals("up 2", new NodeCommand("up {id}").forEach(nodes).get(2));
        }
    }

    @Test
    @DisplayName("is refused if it is the same for two nodes")
    void refusesEqualCommands() {
        assertThrows(CliException.class, () -> new NodeCommand("systemctl restart quorate"));
        assertThrows(CliException.class, () -> new NodeCommand("ssh {host}").forEach(nodes("a:7500", "a:7501")));
    }
}
