/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.quorate.client.QuorateException.Kind;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Failure;
import io.quorate.v1.ErrorReason;
import io.quorate.v1.LaneRefusal;
import io.quorate.v1.RefusalDetail;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("The public types")
class PublicTypesTest {
    @ParameterizedTest
    @ValueSource(classes = {ClientConfig.class, ProducerConfig.class, ReaderConfig.class, TopicOptions.class})
    @DisplayName("have a with method for every setting")
    void withMethods(Class<?> settings) {
        List<String> methods = Stream.of(settings.getMethods())
                .filter(method -> method.getReturnType() == settings)
                .map(method -> method.getName().toLowerCase(Locale.ROOT))
                .toList();

        List<String> missing = Stream.of(settings.getRecordComponents())
                .map(RecordComponent::getName)
                .filter(name -> !methods.contains("with" + name.toLowerCase(Locale.ROOT)))
                .toList();

        assertEquals(List.of(), missing);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"ERROR_REASON_UNSPECIFIED", "UNRECOGNIZED"})
    @DisplayName("have a kind for every reason of the protocol, and know whether a write may have succeeded")
    void kinds(ErrorReason reason) {
        String name = reason.name().substring("ERROR_REASON_".length());
        Failure failure = Failure.refusal(name, "refused");

        assertEquals(name, failure.toException("", Outcome.UNKNOWN).kind().name());
        assertEquals(
                Set.of("LEADERSHIP_LOST", "DEADLINE_EXCEEDED", "INTERNAL", "CORRUPT_REPLICA")
                        .contains(name),
                !failure.isSureRefusal());
    }

    @Test
    @DisplayName("keep the name and the details of a reason from a newer release")
    void newerReason() throws Exception {
        LaneRefusal refusal = LaneRefusal.newBuilder()
                .setReason("NEWER")
                .addMetadata(RefusalDetail.newBuilder().setKey("low_watermark").setValue("12"))
                .build();

        QuorateException error = Failure.of(refusal).toException("", Outcome.UNKNOWN);

        assertEquals(Kind.OTHER, error.kind());
        assertEquals("NEWER", error.reason());
        assertEquals(OptionalLong.of(12), error.lowWatermark());
    }

    @Test
    @DisplayName("offer every request of the admin with a future too")
    void asynchronous() throws Exception {
        for (Method method : Admin.class.getMethods()) {
            assertEquals(
                    CompletableFuture.class,
                    AsyncAdmin.class
                            .getMethod(method.getName(), method.getParameterTypes())
                            .getReturnType());
        }
    }

    @Test
    @DisplayName("refuse an identity or a time that a batch cannot hold")
    void limits() throws Exception {
        assertThrows(IllegalArgumentException.class, () -> ProducerConfig.DEFAULT.withIdentity(0, 0));
        assertThrows(IllegalArgumentException.class, () -> ProducerConfig.DEFAULT.withIdentity(1, 32_768));
        assertThrows(
                IllegalArgumentException.class, () -> LogRecord.of(new byte[0]).withTimestamp(Instant.MIN));
    }
}
