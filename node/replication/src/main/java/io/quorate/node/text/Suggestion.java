/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Suggests the correct name for a mistyped one. */
public final class Suggestion {
    private static final Pattern IN_OTHER_UNIT = Pattern.compile("(.+)[._](second|minute|hour|day)s?");

    private Suggestion() {}

    /**
     * As {@link #of}, but advises the setting in milliseconds for a name with another unit of time. The most similar
     * name may be that of a size, and so small a size would delete records.
     *
     * @param takesUnits whether the advised value may be written like {@code 168h}
     */
    public static String ofSetting(String name, @Nullable String value, Collection<String> names, boolean takesUnits) {
        Matcher time = IN_OTHER_UNIT.matcher(name.toLowerCase(Locale.ROOT));
        if (!time.matches()) {
            return of(name, names);
        }
        String meant = time.group(1) + ".ms";
        if (!names.contains(meant) || value == null || !value.matches("[1-9][0-9]{0,6}")) {
            return of(
                    meant, names.stream().filter(other -> other.endsWith(".ms")).toList());
        }
        long millis =
                TimeUnit.valueOf(time.group(2).toUpperCase(Locale.ROOT) + "S").toMillis(Long.parseLong(value));
        return "; use " + meant + "=" + (takesUnits ? value + time.group(2).charAt(0) : String.valueOf(millis));
    }

    /** Returns {@code ; did you mean "x"?} if a candidate is similar enough, in any case of letters; otherwise an empty string. */
    public static String of(String name, Collection<String> candidates) {
        return similar(name, candidates)
                .map(best -> "; did you mean \"" + best + "\"?")
                .orElse("");
    }

    /** Returns the most similar candidate, if the name can be a mistyped form of it. */
    public static Optional<String> similar(String name, Collection<String> candidates) {
        String best = "";
        int bestDistance = Integer.MAX_VALUE;
        for (String candidate : candidates) {
            int distance = distance(name.toLowerCase(Locale.ROOT), candidate.toLowerCase(Locale.ROOT));
            if (distance < bestDistance) {
                best = candidate;
                bestDistance = distance;
            }
        }
        return bestDistance <= Math.max(2, name.length() / 3) ? Optional.of(best) : Optional.empty();
    }

    /** Insertions, deletions and replacements that turn one text into the other (Levenshtein). */
    private static int distance(String from, String to) {
        int[] row = new int[to.length() + 1];
        for (int j = 0; j <= to.length(); j++) {
            row[j] = j;
        }
        // Keys are short, so a much longer name is not a typing error.
        int length = Math.min(from.length(), 128);
        for (int i = 1; i <= length; i++) {
            int diagonal = row[0];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.min(replaced, Math.min(row[j], row[j - 1]) + 1);
            }
        }
        return row[to.length()];
    }
}
