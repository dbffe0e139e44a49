/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.client.ClientConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A member of the group in {@link GroupTrialTest}, as a process. It writes all that it does to a journal. */
final class TrialMember {
    static final String GROUP = "trial";
    static final String TOPIC = "work";
    static final Duration SESSION = Duration.ofSeconds(3);

    private static final int RECORDS_PER_COMMIT = 50;

    private final OutputStream journal;
    private final GroupConsumer consumer;

    private TrialMember(OutputStream journal, GroupConsumer consumer) {
        this.journal = journal;
        this.consumer = consumer;
    }

    /** @param arguments the cluster's addresses, and the journal */
    public static void main(String[] arguments) throws IOException {
        QuorateClient client =
                QuorateClient.connect(ClientConfig.of(arguments[0]).withRequestTimeout(Duration.ofMinutes(1)));
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        GroupConsumer consumer = client.consumer(GROUP, TOPIC, ConsumerConfig.DEFAULT.withSessionTimeout(SESSION));
        // Not buffered, so that a kill loses no line.
        consumer.run(new TrialMember(Files.newOutputStream(Path.of(arguments[1])), consumer)::process);
    }

    private void process(ConsumedRecord record) {
        note(TrialHistory.PROCESSED, record);
        if (record.offset() % RECORDS_PER_COMMIT == 0) {
            consumer.commitAsync(List.of(record.checkpoint())).thenRun(() -> note(TrialHistory.COMMITTED, record));
        }
    }

    /** On Linux, all processes share the clock of {@code nanoTime}. */
    private synchronized void note(String event, ConsumedRecord record) {
        String line = event + " " + record.partition().partition() + " " + record.fencingToken() + " " + record.offset()
                + " " + System.nanoTime() + "\n";
        try {
            journal.write(line.getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
