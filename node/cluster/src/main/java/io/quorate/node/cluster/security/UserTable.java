/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The users, by name and by subject alternative name, and the times at which such names were deleted. Part of
 * {@link AccessState}.
 *
 * <p>A full table forgets the oldest deletion whose name is not in use. Each name that comes into use afterwards may be
 * that one, so it counts as deleted at that time. The users that exist are not affected.
 */
final class UserTable {
    private final SortedMap<String, User> byName = new TreeMap<>();
    private final Map<String, User> bySan = new TreeMap<>();

    /** See {@link AccessState#deletions}. */
    private final SortedMap<String, Long> deletions = new TreeMap<>();

    Optional<User> named(String name) {
        return Optional.ofNullable(byName.get(name));
    }

    Result<User> find(String name) {
        User user = byName.get(name);
        return user != null
                ? new Result.Ok<>(user)
                : new Result.Refused<>(Refusal.of(
                                Reason.INVALID_ARGUMENT,
                                "there is no user \"" + name + "\"; 'quorate user list' shows the users")
                        .with("field", "user"));
    }

    Optional<User> withSan(String san) {
        return Optional.ofNullable(bySan.get(san));
    }

    Collection<User> all() {
        return byName.values();
    }

    /** Returns a refusal if the new or changed user would exceed a limit, or has a credential that it must not have. */
    Optional<Refusal> whyNot(User user) {
        if (ForeignName.is(user.name()) && user.hasStoredLogin()) {
            return Optional.of(ForeignName.hasNoCredentials(user.name()));
        }
        for (String san : user.sans()) {
            User owner = bySan.get(san);
            if (owner != null && !owner.name().equals(user.name())) {
                return Optional.of(Refusal.of(
                        Reason.CHANGE_REFUSED,
                        san + " identifies user \"" + owner.name() + "\"; remove it there first"));
            }
        }
        User before = byName.get(user.name());
        int users = byName.size() + (before == null ? 1 : 0);
        int sans = bySan.size()
                + user.sans().size()
                - (before == null ? 0 : before.sans().size());
        return AccessLimits.check("the cluster", users, "users", AccessLimits.MAX_USERS)
                .or(() -> AccessLimits.check("the user", user.sans().size(), "SANs", AccessLimits.MAX_SANS_PER_USER))
                .or(() -> AccessLimits.check("the cluster", sans, "SANs", AccessLimits.MAX_SANS));
    }

    void put(User user) {
        remove(user.name());
        byName.put(user.name(), user);
        user.sans().forEach(san -> bySan.put(san, user));
    }

    SortedMap<String, Long> deletions() {
        return Collections.unmodifiableSortedMap(deletions);
    }

    void restoreDeletions(SortedMap<String, Long> stored) {
        deletions.putAll(stored);
    }

    /** @param name of a user, or a SAN */
    void putDeletion(String name, long millis) {
        deletions.merge(name, millis, Math::max);
        while (deletions.size() > AccessLimits.MAX_DELETIONS) {
            String oldest = deletions.entrySet().stream()
                    .filter(each -> !each.getKey().equals(AccessState.FORGOTTEN) && !isInUse(each.getKey()))
                    .min(Map.Entry.comparingByValue())
                    .orElseThrow()
                    .getKey();
            deletions.merge(AccessState.FORGOTTEN, Objects.requireNonNull(deletions.remove(oldest)), Math::max);
        }
    }

    /** Call it for the names that have just come into use. */
    void assumeForgottenDeletions(Stream<String> names) {
        Long forgotten = deletions.get(AccessState.FORGOTTEN);
        if (forgotten != null) {
            names.filter(name -> !deletions.containsKey(name)).forEach(name -> putDeletion(name, forgotten));
        }
    }

    private boolean isInUse(String name) {
        return byName.containsKey(name) || bySan.containsKey(name);
    }

    void remove(String name) {
        User removed = byName.remove(name);
        if (removed != null) {
            removed.sans().forEach(bySan::remove);
        }
    }
}
