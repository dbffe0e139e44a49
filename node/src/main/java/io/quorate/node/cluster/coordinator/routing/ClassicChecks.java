/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.coordinator.routing;

import static io.quorate.node.cluster.coordinator.routing.RequestChecks.range;

import io.quorate.node.api.ClassicGroupApi.Join;
import io.quorate.node.api.ClassicGroupApi.Sender;
import io.quorate.node.api.ClassicGroupApi.Sync;
import io.quorate.node.api.Refusal;
import io.quorate.node.cluster.coordinator.GroupSettings;
import io.quorate.raft.log.Payload;
import java.util.Optional;

/** Checks the names and sizes in requests of the classic protocol. Each check returns the refusal for an invalid one. */
final class ClassicChecks {
    private static final int MAX_NAME_BYTES = 255;
    private static final int MAX_PROTOCOLS = 32;
    private static final int MAX_METADATA_BYTES = 1 << 20;

    /** The assignments of a generation are one entry of the log, which nodes must take from each other. */
    private static final int MAX_ASSIGNMENT_BYTES = 4 << 20;

    private ClassicChecks() {}

    static Optional<Refusal> sender(Sender sender) {
        return RequestChecks.member(sender.memberId()).or(() -> RequestChecks.instance(sender.instanceId()));
    }

    static Optional<Refusal> join(Join join, GroupSettings settings) {
        return sender(join.sender())
                .or(() -> range(
                        "session_timeout_ms",
                        join.sessionMillis(),
                        settings.minSessionMillis(),
                        RequestChecks.MAX_SESSION_MILLIS,
                        "ms"))
                .or(() -> name("client", join.client(), 0))
                .or(() -> name("protocols", join.protocolType(), 1))
                .or(() -> range("protocols", join.offers().size(), 1, MAX_PROTOCOLS, "protocols"))
                .or(() -> join.offers().stream()
                        .flatMap(offer -> name("protocols", offer.protocol(), 0).stream())
                        .findFirst())
                .or(() -> range("metadata", metadataBytes(join), 0, MAX_METADATA_BYTES, "bytes"));
    }

    static Optional<Refusal> sync(Sync sync) {
        return sender(sync.sender())
                .or(() -> range("assignments", assignmentBytes(sync), 0, MAX_ASSIGNMENT_BYTES, "bytes"));
    }

    static long metadataBytes(Join join) {
        return join.offers().stream()
                .mapToLong(offer -> offer.metadata().size())
                .sum();
    }

    static long assignmentBytes(Sync sync) {
        return sync.assignments().values().stream().mapToLong(Payload::size).sum();
    }

    private static Optional<Refusal> name(String field, String name, int minBytes) {
        return name.chars().anyMatch(Character::isISOControl)
                ? Optional.of(RequestChecks.invalid(field, "must not have control characters"))
                : range(field, Payload.utf8(name).size(), minBytes, MAX_NAME_BYTES, "bytes");
    }
}
