/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.rpc.log;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.protocol.rpc.Requests;
import io.quorate.node.protocol.rpc.Requests.InvalidRequestException;
import io.quorate.v1.Consistency;
import io.quorate.v1.ReadRequest;
import java.util.OptionalLong;

/** Checks the fields of a read, and converts them for the node. It also picks the marks that depend on those fields. */
final class ReadRequests {
    private ReadRequests() {}

    static Freshness freshness(
            Consistency asked, CallSession session, boolean hasBound, long boundMillis, boolean committed)
            throws InvalidRequestException {
        ReadConsistency consistency = consistency(asked);
        if (hasBound != (consistency == ReadConsistency.BOUNDED)) {
            throw new InvalidRequestException(
                    "max_staleness_ms",
                    hasBound
                            ? "is only for CONSISTENCY_BOUNDED; ask for that level"
                            : "is required with CONSISTENCY_BOUNDED");
        }
        return new Freshness(consistency, session.token(), Requests.number("max_staleness_ms", boundMillis), committed);
    }

    /** The meaning of the field {@code committed} in every request: only an explicit false shows aborted records. */
    static boolean committed(boolean isSet, boolean value) {
        return !isSet || value;
    }

    /** The {@code stable_offset} of a response. */
    static OptionalLong stableOffset(Marks marks, boolean committed) {
        long end = marks.endOffset(committed);
        return end < marks.highWatermark() ? OptionalLong.of(end) : OptionalLong.empty();
    }

    /** The {@code may_have_holes} of a response. */
    static boolean mayHaveHoles(Marks marks, boolean committed) {
        return marks.mayHaveHoles() || (committed && marks.hasAborted());
    }

    /** For a request that has no fields for a token and a bound. It must not pass for one of a new session. */
    static ReadConsistency withoutSession(Consistency asked) throws InvalidRequestException {
        ReadConsistency consistency = consistency(asked);
        if (consistency == ReadConsistency.SESSION || consistency == ReadConsistency.BOUNDED) {
            throw new InvalidRequestException(
                    "consistency", "this call does not offer " + asked + "; leave it out for a linearizable answer");
        }
        return consistency;
    }

    private static ReadConsistency consistency(Consistency consistency) throws InvalidRequestException {
        return switch (consistency) {
            case CONSISTENCY_UNSPECIFIED, CONSISTENCY_LEADER -> ReadConsistency.LEADER;
            case CONSISTENCY_LINEARIZABLE_ANY_REPLICA -> ReadConsistency.LINEARIZABLE_ANY_REPLICA;
            case CONSISTENCY_LOCAL -> ReadConsistency.LOCAL;
            case CONSISTENCY_SESSION -> ReadConsistency.SESSION;
            case CONSISTENCY_BOUNDED -> ReadConsistency.BOUNDED;
            case UNRECOGNIZED ->
                throw new InvalidRequestException(
                        "consistency",
                        "this server knows CONSISTENCY_LEADER, CONSISTENCY_LINEARIZABLE_ANY_REPLICA,"
                                + " CONSISTENCY_BOUNDED, CONSISTENCY_SESSION and CONSISTENCY_LOCAL");
        };
    }

    private static ReadSpec.From startOf(ReadRequest request) throws InvalidRequestException {
        long lastGeneration = Requests.number("last_generation", request.getLastGeneration());
        if (lastGeneration != 0 && !request.hasOffset()) {
            throw new InvalidRequestException(
                    "last_generation", "is about the record before `offset`; set both, or leave it out");
        }
        return switch (request.getFromCase()) {
            case OFFSET -> new ReadSpec.From.Offset(Requests.number("offset", request.getOffset()), lastGeneration);
            case LATEST -> requireTrue("latest", request.getLatest(), new ReadSpec.From.Latest());
            case EARLIEST -> requireTrue("earliest", request.getEarliest(), new ReadSpec.From.Earliest());
            case FROM_NOT_SET -> new ReadSpec.From.Earliest();
        };
    }

    static OptionalLong sweptOffsetOf(ReadRequest request) throws InvalidRequestException {
        if (request.hasSweptOffset() && !request.hasOffset()) {
            throw new InvalidRequestException(
                    "swept_offset", "is about the records before `offset`; set both, or leave it out");
        }
        return Requests.optional(request.hasSweptOffset(), "swept_offset", request.getSweptOffset());
    }

    private static ReadSpec.From requireTrue(String field, boolean value, ReadSpec.From from)
            throws InvalidRequestException {
        if (!value) {
            throw new InvalidRequestException(field, "must be true or absent, was false");
        }
        return from;
    }

    static ReadSpec specOf(ReadRequest request, CallSession session) throws InvalidRequestException {
        Freshness freshness = freshness(
                request.getConsistency(),
                session,
                request.hasMaxStalenessMs(),
                request.getMaxStalenessMs(),
                committed(request.hasCommitted(), request.getCommitted()));
        if (request.getFollow()
                && freshness.isBounded()
                && freshness.maxStalenessMillis() < Freshness.MIN_FOLLOWING_MILLIS) {
            throw new InvalidRequestException(
                    "max_staleness_ms",
                    "at least " + Freshness.MIN_FOLLOWING_MILLIS + " for a read that follows, was "
                            + freshness.maxStalenessMillis());
        }
        return new ReadSpec(
                startOf(request),
                Requests.optional(request.hasUntilOffset(), "until_offset", request.getUntilOffset()),
                Requests.number("max_records", request.getMaxRecords()),
                request.getFollow(),
                freshness);
    }
}
