/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.door.access;

import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Says which callers may use one method, and how much of its responses they see.
 *
 * @param rights the rights that a request needs, all of them
 * @param visible removes the parts of a response that the caller may not describe
 * @param audited whether a request is an administrative action
 */
record MethodRule<Q, P>(
        MethodDescriptor<Q, P> method,
        Audience audience,
        BiFunction<Q, Caller, List<Right>> rights,
        Optional<Filter<Q, P>> visible,
        Predicate<Q> audited) {

    interface Filter<Q, P> {
        P apply(Q request, P response, Viewer viewer);
    }

    enum Audience {
        EVERYBODY,
        /** Users, even on a node that cannot confirm that its rights are current. Operators need these calls then. */
        USERS_DURING_OUTAGE,
        USERS
    }

    static <Q, P> MethodRule<Q, P> anyUser(MethodDescriptor<Q, P> method) {
        return needsAll(method, (request, caller) -> List.of());
    }

    /** Any user may open the stream. Each session or read on it needs a {@link Permit}, and is refused alone. */
    static <Q, P> MethodRule<Q, P> byPermits(MethodDescriptor<Q, P> method) {
        return anyUser(method);
    }

    static <Q, P> MethodRule<Q, P> needs(MethodDescriptor<Q, P> method, Function<Q, Right> right) {
        return needsAll(method, (request, caller) -> List.of(right.apply(request)));
    }

    static <Q, P> MethodRule<Q, P> needsAll(MethodDescriptor<Q, P> method, BiFunction<Q, Caller, List<Right>> rights) {
        return new MethodRule<>(method, Audience.USERS, rights, Optional.empty(), request -> false);
    }

    MethodRule<Q, P> openTo(Audience wider) {
        return new MethodRule<>(method, wider, rights, visible, audited);
    }

    MethodRule<Q, P> showing(BiFunction<P, Viewer, P> parts) {
        return showing((request, response, viewer) -> parts.apply(response, viewer));
    }

    MethodRule<Q, P> showing(Filter<Q, P> parts) {
        return new MethodRule<>(method, audience, rights, Optional.of(parts), audited);
    }

    MethodRule<Q, P> withAudit() {
        return withAuditUnless(request -> false);
    }

    MethodRule<Q, P> withAuditUnless(Predicate<Q> changesNothing) {
        return new MethodRule<>(method, audience, rights, visible, changesNothing.negate());
    }
}
