/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.control;

import io.quorate.node.links.source.SourceCalls.Partition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Collects a bounded list of sentences for an operator. Partitions with the same cause share one. */
final class Sentences {
    private static final int MAX_SENTENCES = 50;

    /** The partitions of each cause; none for a whole sentence. */
    private final Map<String, List<Partition>> causes = new LinkedHashMap<>();

    void add(String sentence) {
        causes.putIfAbsent(sentence, new ArrayList<>());
    }

    void add(Partition partition, String cause) {
        causes.computeIfAbsent(cause, first -> new ArrayList<>()).add(partition);
    }

    boolean isEmpty() {
        return causes.isEmpty();
    }

    List<String> toList() {
        Stream<String> first = causes.entrySet().stream()
                .limit(MAX_SENTENCES)
                .map(each -> {
                    List<Partition> partitions = each.getValue();
                    String others = partitions.size() > 1 ? " and " + (partitions.size() - 1) + " more" : "";
                    return partitions.isEmpty() ? each.getKey() : partitions.get(0) + others + ": " + each.getKey();
                })
                .distinct();
        return causes.size() > MAX_SENTENCES
                ? Stream.concat(first, Stream.of("and " + (causes.size() - MAX_SENTENCES) + " more"))
                        .toList()
                : first.toList();
    }
}
