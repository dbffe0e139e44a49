/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.manual.reference;

import static io.quorate.manual.reference.Markdown.code;

import java.util.List;
import java.util.stream.Stream;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** Writes the values of a Helm chart. The comment directly above a key describes it. */
final class ChartValues {
    private final String yaml;
    private final List<String> lines;

    ChartValues(String yaml) {
        this.yaml = yaml;
        this.lines = yaml.lines().map(String::strip).toList();
    }

    String table() {
        Node root =
                new Compose(LoadSettings.builder().build()).composeString(yaml).orElseThrow();
        return Markdown.table(List.of("value", "default", "meaning"), rows("", (MappingNode) root));
    }

    private Stream<List<String>> rows(String prefix, MappingNode section) {
        return section.getValue().stream().flatMap(entry -> {
            String name = prefix + ((ScalarNode) entry.getKeyNode()).getValue();
            String comment = commentAbove(entry.getKeyNode());
            if (entry.getValueNode() instanceof MappingNode inner && inner.getFlowStyle() == FlowStyle.BLOCK) {
                Stream<List<String>> own =
                        comment.isEmpty() ? Stream.empty() : Stream.of(List.of(code(name), "", comment));
                return Stream.concat(own, rows(name + ".", inner));
            }
            return Stream.of(List.of(code(name), code(asWritten(entry.getValueNode())), comment));
        });
    }

    private String commentAbove(Node key) {
        int end = key.getStartMark().orElseThrow().getLine();
        int start = end;
        while (start > 0 && lines.get(start - 1).startsWith("#")) {
            start--;
        }
        return Markdown.ofPlain(String.join("\n", lines.subList(start, end)).replaceAll("(?m)^#", ""));
    }

    private String asWritten(Node value) {
        int start =
                yaml.offsetByCodePoints(0, value.getStartMark().orElseThrow().getIndex());
        int end = yaml.offsetByCodePoints(0, value.getEndMark().orElseThrow().getIndex());
        return yaml.substring(start, end).strip().replaceAll("\\s+", " ");
    }
}
