/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.fake.FakeCluster;
import io.quorate.v1.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

@DisplayName("A refusal")
class FailureTest {
    private final StatusRuntimeException trimmed =
            FakeCluster.refusal(Status.Code.OUT_OF_RANGE, "TRIMMED", "starts at 7", Map.of("low_watermark", "7"));

    @Test
    @DisplayName("keeps the details of its reason, which programs can use")
    void metadata() {
        QuorateException error =
                Failure.of(trimmed.getStatus(), trimmed.getTrailers()).toException("read", Outcome.NOT_APPLIED);

        assertEquals(Kind.TRIMMED, error.kind());
        assertEquals(OptionalLong.of(7), error.number("low_watermark"));
        assertEquals(OptionalLong.empty(), error.number("limit_bytes"));
    }

    @Test
    @DisplayName("is recognised although a proxy has changed the status beside it")
    void changedByProxy() {
        Failure failure = Failure.of(Status.UNAVAILABLE.withDescription("upstream"), trimmed.getTrailers());

        assertEquals("TRIMMED", failure.reason());
        assertTrue(failure.fromServer());
    }

    @Test
    @DisplayName("that comes from the client's own deadline does not show gRPC's internals")
    void deadline() {
        Status late = Status.DEADLINE_EXCEEDED.withDescription(
                "CallOptions deadline exceeded after 1.9s. [connecting_and_lb_delay=2000421233ns, was_still_waiting]");

        assertEquals("no answer in time", Failure.of(late, null).message());
    }

    @Test
    @DisplayName("with damaged details counts as a transport failure")
    void damagedDetails() {
        Metadata trailers = new Metadata();
        trailers.put(
                Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER),
                "\u0007nonsense".getBytes(StandardCharsets.UTF_8));

        Failure failure = Failure.of(Status.UNAVAILABLE, trailers);

        assertEquals("UNAVAILABLE", failure.reason());
        assertFalse(failure.fromServer());
    }

    @ParameterizedTest
    @EnumSource(
            value = ErrorReason.class,
            mode = Mode.EXCLUDE,
            names = {"ERROR_REASON_UNSPECIFIED", "UNRECOGNIZED"})
    @DisplayName("has a kind for every documented reason")
    void kinds(ErrorReason documented) {
        String reason = documented.name().substring("ERROR_REASON_".length());

        assertEquals(
                reason,
                Failure.refusal(reason, "")
                        .toException("", Outcome.UNKNOWN)
                        .kind()
                        .name());
    }

    @Test
    @DisplayName("of a newer cluster keeps a reason that this client does not know")
    void newerReason() {
        QuorateException error = Failure.refusal("MOON_FULL", "").toException("", Outcome.UNKNOWN);

        assertEquals(Kind.OTHER, error.kind());
        assertEquals("MOON_FULL", error.reason());
    }

    @Test
    @DisplayName("is safe to repeat only if it is retriable and nothing was applied")
    void safeToRepeat() {
        Failure failure = Failure.refusal("NO_LEADER", "");

        assertTrue(failure.toException("", Outcome.NOT_APPLIED).isRetriable());
        assertFalse(failure.toException("", Outcome.UNKNOWN).isRetriable());
        assertTrue(failure.toException("", Outcome.UNKNOWN).isTransient());
        assertFalse(Failure.refusal("TRIMMED", "")
                .toException("", Outcome.NOT_APPLIED)
                .isRetriable());
    }
}
