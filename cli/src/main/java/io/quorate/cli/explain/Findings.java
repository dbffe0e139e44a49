/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.explain;

import io.quorate.cli.explain.Finding.Cause;
import io.quorate.cli.explain.Finding.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Collects the findings about one subject. */
final class Findings {
    private final List<Finding> all = new ArrayList<>();

    void add(Cause cause, Severity severity, String sentence, List<String> facts, String next) {
        all.add(new Finding(cause, severity, sentence, facts, next));
    }

    boolean has(Cause cause) {
        return all.stream().anyMatch(finding -> finding.cause() == cause);
    }

    /** Whether all findings are only information. */
    boolean isWell() {
        return all.stream().allMatch(finding -> finding.severity() == Severity.INFO);
    }

    List<Finding> worstFirst() {
        return all.stream()
                .sorted(Comparator.comparing(Finding::severity).reversed())
                .toList();
    }
}
