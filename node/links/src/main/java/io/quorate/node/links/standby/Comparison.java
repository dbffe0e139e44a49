/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.standby;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.api.SecurityMode;
import io.quorate.node.cluster.security.AccessCodec;
import io.quorate.node.cluster.security.AccessState;
import io.quorate.node.cluster.security.Rule;
import io.quorate.node.cluster.security.Token;
import io.quorate.node.cluster.security.User;
import io.quorate.node.cluster.service.NodeContext;
import io.quorate.raft.log.Payload;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The users and rules of both sides at one moment, and the plan that makes them equal. */
record Comparison(AccessCodec.Copy source, AccessState.Image here, AccessPlan plan) {
    /** Reads a new copy. Event loop only. */
    static void make(NodeContext node, Payload copy, Consumer<Result<Comparison>> answer) {
        make(node, () -> AccessCodec.decodeCopy(copy), answer);
    }

    /** The largest cluster takes too long for the event loop, so a reader does the work. */
    private static void make(NodeContext node, Supplier<AccessCodec.Copy> copy, Consumer<Result<Comparison>> answer) {
        AccessState.Image here = node.registry().access().image();
        long nowMillis = node.time().millis();
        node.loop().offload(node.readers(), () -> of(copy, here, nowMillis), answer, node.loop()::fail);
    }

    private static Result<Comparison> of(Supplier<AccessCodec.Copy> copy, AccessState.Image here, long nowMillis) {
        try {
            AccessCodec.Copy source = copy.get();
            return new Result.Ok<>(new Comparison(source, here, new AccessPlan(here, source.image(), nowMillis)));
        } catch (IllegalArgumentException unreadable) {
            return new Result.Refused<>(Refusal.of(Reason.SOURCE_UNAVAILABLE, String.valueOf(unreadable.getMessage())));
        }
    }

    /** Compares the same copy with this cluster as it is now. Event loop only. */
    void renew(NodeContext node, Consumer<Result<Comparison>> answer) {
        if (node.registry().access().revision() == here.revision()) {
            answer.accept(new Result.Ok<>(this));
        } else {
            make(node, () -> source, answer);
        }
    }

    /** Whether the registry has all of this copy that it can take. */
    boolean isStored() {
        return plan.steps().isEmpty() && here.copied().equals(source.history());
    }

    /** Returns the local administrators that the source lacks, has disabled, or has deprived of their flag, a rule or a token. */
    List<String> unmatchedAdministrators() {
        Map<String, User> theirs = new TreeMap<>();
        source.image().users().forEach(user -> theirs.put(user.name(), user));
        return here.users().stream()
                .filter(user -> user.enabled() && plan.localAdministrators().contains(user.name()))
                .filter(user -> Optional.ofNullable(theirs.get(user.name()))
                        .filter(other -> other.enabled() && (other.administrator() || !user.administrator()))
                        // An administrator of the same name that the source has created is another one.
                        .filter(other -> !other.copied() || !hasMoreHere(user.name()))
                        .isEmpty())
                .map(User::name)
                .toList();
    }

    /** Passwords do not compare, because each cluster salts its own. */
    private boolean hasMoreHere(String user) {
        AccessState.Image there = source.image();
        return !rulesOf(there, user, false).containsAll(rulesOf(here, user, false))
                || !rulesOf(here, user, true).containsAll(rulesOf(there, user, true))
                || !tokensOf(there, user).containsAll(tokensOf(here, user));
    }

    private static Set<Rule> rulesOf(AccessState.Image image, String user, boolean deny) {
        return image.rules().stream()
                .filter(rule -> rule.principal().equals(user) && rule.deny() == deny)
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private static Set<String> tokensOf(AccessState.Image image, String user) {
        return image.tokens().stream()
                .filter(token -> token.user().equals(user))
                .map(Token::id)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The mode does not follow, because that could shut out the clients or a listener of this cluster. */
    Optional<String> whyOpen() {
        return source.image().mode() == SecurityMode.ON && here.mode() != SecurityMode.ON
                ? Optional.of(
                        "security is on at the source, but not here, so the copied rules protect nothing; run `quorate"
                                + " security enable`")
                : Optional.empty();
    }
}
