/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.examples.bank;

import io.quorate.client.AppendResult;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides about commands, so that no account is ever overdrawn. Many instances may run at once, without a lock between
 * them: a booking is appended only if the log has not grown since the instance read it.
 */
public final class Accounts implements AutoCloseable {
    /** The answer to a command. */
    public sealed interface Decision {}

    /** @param booking the first one with the command's id */
    public record Booked(long offset, Booking booking) implements Decision {}

    /** The account has too little money. */
    public record Declined(long balanceCents) implements Decision {}

    private final QuorateClient client;
    private final String topic;
    private final PartitionWriter writer;

    // The state after all bookings below nextOffset. A service with a long log would start from a saved copy of it.
    private final Map<String, Long> balances = new HashMap<>();
    private final Map<UUID, Booked> booked = new HashMap<>();
    private long nextOffset;

    public Accounts(QuorateClient client, String topic) {
        this.client = client;
        this.topic = topic;
        // Each append names its offset, so a failed one leaves no gap, and the writer may go on after an outage.
        this.writer = client.writer(topic, 0, ProducerConfig.DEFAULT.withStopAtFailure(false));
    }

    /** Books the money at most once. After an exception, send the same booking again, to any instance. */
    public synchronized Decision book(Booking wanted) {
        while (true) {
            catchUp();
            Booked earlier = booked.get(wanted.id());
            if (earlier != null) {
                return earlier;
            }
            long balance = balances.getOrDefault(wanted.account(), 0L);
            if (Math.addExact(balance, wanted.cents()) < 0) {
                return new Declined(balance);
            }
            Optional<AppendResult> appended = writer.tryAppendAt(nextOffset, List.of(wanted.toRecord()));
            if (appended.isPresent()) {
                return new Booked(appended.get().offset(), wanted);
            }
            // Another instance was faster. Its booking may change the decision.
        }
    }

    /** The read is linearizable: it returns every booking that any instance has acknowledged. */
    private void catchUp() {
        ReaderConfig unread = ReaderConfig.fromStart().withPosition(Position.offset(nextOffset));
        try (Reader reader = client.reader(topic, 0, unread)) {
            while (!reader.isFinished()) {
                reader.poll(Duration.ofSeconds(1)).forEach(this::apply);
            }
        }
    }

    private void apply(ReceivedRecord record) {
        Booking booking = Booking.of(record);
        balances.merge(booking.account(), booking.cents(), Long::sum);
        booked.put(booking.id(), new Booked(record.offset(), booking));
        nextOffset = record.offset() + 1;
    }

    @Override
    public void close() {
        writer.close();
    }
}
