/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.ReceivedRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;

/** The options {@code --key} and {@code --header}, which choose the records to print. */
final class RecordFilter {
    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "Only records with this key. Repeat it for any of several.")
    private List<String> keys = List.of();

    @Option(
            names = {"-H", "--header"},
            paramLabel = "NAME[=VALUE]",
            description = "Only records with this header. Repeat it to demand several.")
    private List<String> headers = List.of();

    boolean isEmpty() {
        return keys.isEmpty() && headers.isEmpty();
    }

    Predicate<ReceivedRecord> predicate() {
        Set<ByteBuffer> wanted =
                keys.stream().map(key -> ByteBuffer.wrap(key.getBytes(UTF_8))).collect(Collectors.toSet());
        Predicate<ReceivedRecord> all = record -> wanted.isEmpty()
                || record.key().map(ByteBuffer::wrap).filter(wanted::contains).isPresent();
        for (String header : headers) {
            all = all.and(having(header));
        }
        return all;
    }

    private static Predicate<ReceivedRecord> having(String header) {
        String[] parts = header.split("=", 2);
        byte[] value = parts.length == 1 ? null : parts[1].getBytes(UTF_8);
        return record -> record.headers().stream()
                .anyMatch(one -> one.name().equals(parts[0]) && (value == null || Arrays.equals(one.value(), value)));
    }
}
