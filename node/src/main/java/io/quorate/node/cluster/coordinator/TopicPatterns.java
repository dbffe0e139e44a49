/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.metadata.TopicName;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the topics for the regular expressions of members. RE2 takes time in proportion to the sizes of expression and
 * name, and the limits here keep the first small. Event loop only.
 */
final class TopicPatterns {
    private static final int MAX_LENGTH = 1_000;
    private static final int MAX_INSTRUCTIONS = 1_000;

    /** RE2/J writes out every counted repetition while it compiles, and has no limit of its own. */
    private static final int MAX_ESTIMATE = 200_000;

    private static final int MAX_REMEMBERED_NAMES = 200_000;

    /** The memory of a remembered expression, counted in references to names. */
    private static final int NAMES_PER_PATTERN = 50;

    private static final Pattern COUNT = Pattern.compile("\\{(?:\\d+,)?(\\d+),?\\}");

    private final TopicCatalog catalog;

    /** The members of a group share their expression, and repeat it with every heartbeat. */
    private final Map<String, List<String>> found = new TreeMap<>();

    private int rememberedNames;
    private long foundVersion = -1;

    TopicPatterns(TopicCatalog catalog) {
        this.catalog = catalog;
    }

    /** Returns the topics whose whole name matches, without internal ones; none for the empty expression. */
    Result<List<String>> topicsOf(String pattern) {
        if (foundVersion != catalog.version() || rememberedNames > MAX_REMEMBERED_NAMES) {
            foundVersion = catalog.version();
            found.clear();
            rememberedNames = 0;
        }
        List<String> known = pattern.isEmpty() ? List.of() : found.get(pattern);
        if (known != null) {
            return new Result.Ok<>(known);
        }
        return compile(pattern).map(compiled -> {
            List<String> topics = catalog.topics().stream()
                    .filter(topic -> !TopicName.isInternal(topic) && compiled.matches(topic))
                    .toList();
            found.put(pattern, topics);
            rememberedNames += NAMES_PER_PATTERN + topics.size();
            return topics;
        });
    }

    static Result<Pattern> compile(String pattern) {
        if (pattern.length() > MAX_LENGTH) {
            return invalid("has " + pattern.length() + " characters, the limit is " + MAX_LENGTH + "; shorten it");
        }
        // RE2/J does not return when it ignores the case of some Cyrillic letters.
        if (pattern.chars().anyMatch(character -> character < ' ' || character > '~') || pattern.contains("\\x{")) {
            return invalid("must use only printable ASCII, like the names of topics");
        }
        if (estimatedSize(pattern) > MAX_ESTIMATE) {
            return invalid("repeats too much; use + or * in place of large counts");
        }
        try {
            Pattern compiled = Pattern.compile(pattern);
            return compiled.programSize() <= MAX_INSTRUCTIONS
                    ? new Result.Ok<>(compiled)
                    : invalid("takes " + compiled.programSize() + " instructions, the limit is " + MAX_INSTRUCTIONS
                            + "; simplify it");
        } catch (PatternSyntaxException malformed) {
            return invalid("is not valid RE2: " + malformed.getDescription());
        }
    }

    /** Returns a bound. Counts multiply if they can be nested, which those of a single character cannot. */
    private static double estimatedSize(String pattern) {
        double nested = 1;
        double single = 1;
        for (Matcher count = COUNT.matcher(pattern); count.find(); ) {
            double times = Math.max(1, Double.parseDouble(count.group(1)));
            if (count.start() > 0 && ")}?*+E".indexOf(pattern.charAt(count.start() - 1)) >= 0) {
                nested *= times;
            } else {
                single = Math.max(single, times);
            }
        }
        return pattern.length() * nested * single;
    }

    private static Result<Pattern> invalid(String flaw) {
        return new Result.Refused<>(Refusal.of(Reason.INVALID_ARGUMENT, "the regular expression for topics " + flaw)
                .with("field", "pattern"));
    }
}
