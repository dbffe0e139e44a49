/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.quorate.cli.base.CliException;
import io.quorate.node.api.Refusal;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@DisplayName("A rehearsal whose node cannot read a pack")
class NodeReaderTest {
    @ParameterizedTest
    @CsvSource({"ABSENT, 6", "SLOW, 6", "REFUSING, 7"})
    @DisplayName("ends with the exit code of the bucket's trouble:")
    void troubleOfBucket(String cause, int exitCode) {
        assertEquals(
                exitCode,
                assertInstanceOf(CliException.class, failureFor(cause)).exitCode());
    }

    @ParameterizedTest
    @ValueSource(strings = {"MISSING", "DAMAGED"})
    @DisplayName("notes a problem of the backup if the pack is")
    void faultOfPack(String cause) {
        assertInstanceOf(NodeReader.UnreadableException.class, failureFor(cause));
    }

    private static RuntimeException failureFor(String cause) {
        return NodeReader.failureOf(
                Refusal.of(Refusal.Reason.ARCHIVE_UNAVAILABLE, "no records").with("cause", cause));
    }
}
