/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.group;

import io.quorate.cli.base.Durations;
import io.quorate.cli.output.Json;
import io.quorate.v1.GroupSummary;
import io.quorate.v1.Health;
import java.util.Locale;
import java.util.Map;

/** How far a group is behind, and its diagnosis, as the list shows them. */
record GroupProgress(GroupSummary row) {
    static final GroupProgress UNKNOWN = new GroupProgress(GroupSummary.getDefaultInstance());

    String lag() {
        return row.hasLag() ? Long.toString(row.getLag()) : "?";
    }

    String behind() {
        return !row.hasLagMs() ? "?" : row.getLag() == 0 ? "-" : Durations.age(row.getLagMs());
    }

    String diagnosis() {
        return switch (row.getHealth()) {
            case HEALTH_HEALTHY -> "ok";
            case HEALTH_DEGRADED, HEALTH_UNAVAILABLE -> row.getStuck() ? "stuck" : row.getCause();
            default -> row.getStuck() ? "stuck" : "?";
        };
    }

    Map<String, Object> addTo(Map<String, Object> json) {
        String health = row.getHealth().name().replace("HEALTH_", "").toLowerCase(Locale.ROOT);
        boolean isKnown = row.getHealth() != Health.HEALTH_UNSPECIFIED;
        json.putAll(Json.object(
                "lag", row.hasLag() ? row.getLag() : null,
                "lagMs", row.hasLagMs() ? row.getLagMs() : null,
                "health", isKnown ? health : null,
                "cause", row.getCause().isEmpty() ? null : row.getCause(),
                "stuck", isKnown || row.getStuck() ? row.getStuck() : null));
        return json;
    }
}
