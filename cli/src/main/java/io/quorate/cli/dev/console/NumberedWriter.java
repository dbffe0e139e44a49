/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.dev.console;

import static io.quorate.node.protocol.http.json.Schemas.object;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.quorate.client.Admin.TailInfo;
import io.quorate.client.ClientConfig;
import io.quorate.client.LogRecord;
import io.quorate.client.Producer;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReceivedRecord;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes numbered records at a steady rate, and reads them back. It trims its topic behind itself. One thread sends and
 * one checks, so that a slow read causes no pause.
 */
final class NumberedWriter {
    static final String TOPIC = "dev-writer";

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
    private static final Duration WHOLE_CHECK_INTERVAL = Duration.ofSeconds(5);
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final QuorateClient client;
    private final Producer producer;
    private final int recordsPerSecond;
    private final Ledger ledger;

    /** Tells this writer's records from those of an earlier one, and from those that the user appends. */
    private final String run = Integer.toHexString(ThreadLocalRandom.current().nextInt());

    private final Pattern form = Pattern.compile("\\{\"run\":\"" + run + "\",\"number\":([0-9]{1,18})}");
    private final Thread sender = daemon("quorate-dev-writer", this::send);
    private volatile boolean running = true;
    private volatile String sendError = "";
    private volatile String checkError = "";

    /** The generation that the last whole check has read from, and its time. Only for the thread that checks. */
    private long checkedGeneration;

    private long checkedNanos = System.nanoTime();

    private NumberedWriter(QuorateClient client, int recordsPerSecond) {
        this.client = client;
        this.recordsPerSecond = recordsPerSecond;
        this.ledger = new Ledger(client.admin().tail(TOPIC, 0).highWatermark());
        // It counts the failures of an outage, and shows when the cluster is back.
        this.producer =
                client.producer(TOPIC, ProducerConfig.DEFAULT.withPartition(0).withStopAtFailure(false));
    }

    /** Creates the topic if it is missing, and starts to write. */
    static NumberedWriter start(ClientConfig config, int recordsPerSecond) {
        QuorateClient client = QuorateClient.connect(config.withRequestTimeout(PATIENCE));
        try {
            createTopic(client);
            NumberedWriter writer = new NumberedWriter(client, recordsPerSecond);
            writer.sender.start();
            daemon("quorate-dev-checker", writer::keepChecking).start();
            return writer;
        } catch (RuntimeException e) {
            client.close();
            throw e;
        }
    }

    private static void createTopic(QuorateClient client) {
        try {
            client.admin().createTopic(TOPIC, 1, 0);
        } catch (QuorateException e) {
            if (e.kind() != QuorateException.Kind.TOPIC_EXISTS) {
                throw e;
            }
        }
    }

    private static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Returns at once. The counters still take the records that are under way, and a last check. */
    void stop() {
        running = false;
        LockSupport.unpark(sender);
    }

    private void send() {
        long intervalNanos = Duration.ofSeconds(1).toNanos() / recordsPerSecond;
        long dueNanos = System.nanoTime();
        try {
            while (running) {
                if (ledger.hasRoom()) {
                    sendNext();
                }
                // A late record moves all later ones, so that no burst follows a stall of this process.
                dueNanos += intervalNanos;
                dueNanos += Math.max(0, System.nanoTime() - dueNanos);
                LockSupport.parkNanos(dueNanos - System.nanoTime());
            }
            producer.close(PATIENCE);
        } catch (QuorateException e) {
            sendError = String.valueOf(e.getMessage());
        } finally {
            running = false;
            ledger.endPause(System.nanoTime());
        }
    }

    private void sendNext() {
        long number = ledger.onSend(System.nanoTime());
        String value = "{\"run\":\"" + run + "\",\"number\":" + number + "}";
        producer.send(LogRecord.of(value.getBytes(UTF_8)), (result, error) -> {
            if (result != null) {
                ledger.onAcknowledged(number, result.offset(), System.nanoTime());
            } else {
                ledger.onFailed();
            }
            sendError = error == null ? "" : String.valueOf(error.getMessage());
        });
    }

    private void keepChecking() {
        try (client) {
            while (sender.isAlive()) {
                tryToCheck(false);
                LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
            }
            tryToCheck(true);
        } finally {
            // Counters without checks would claim that nothing is lost.
            stop();
        }
    }

    private void tryToCheck(boolean last) {
        try {
            check(last);
            checkError = "";
        } catch (QuorateException e) {
            checkError = "cannot read back: " + e.getMessage();
            if (e.kind() == QuorateException.Kind.UNKNOWN_TOPIC) {
                stop();
            }
        }
    }

    /** Reads the new records back. After a change of the leader, and now and then, it reads all that the ledger keeps. */
    private void check(boolean last) {
        TailInfo tail = readBack(ledger.begin(false));
        long now = System.nanoTime();
        if (last || tail.generation() != checkedGeneration || now - checkedNanos > WHOLE_CHECK_INTERVAL.toNanos()) {
            tail = readBack(ledger.begin(true));
            checkedGeneration = tail.generation();
            checkedNanos = now;
            long unneeded = Math.min(ledger.forgetOld(), tail.highWatermark() - Ledger.KEPT);
            if (unneeded > tail.lowWatermark()) {
                client.admin().trim(TOPIC, 0, unneeded);
            }
        }
    }

    /** Judges only after a read that has reached its end. A read that fails says nothing about the records. */
    private TailInfo readBack(Ledger.Check check) {
        TailInfo tail = client.admin().tail(TOPIC, 0);
        long from = Math.max(check.fromOffset, tail.lowWatermark());
        ledger.finish(check, from < tail.highWatermark() ? read(from, tail.highWatermark()) : new TreeMap<>());
        return tail;
    }

    private SortedMap<Long, Long> read(long from, long until) {
        SortedMap<Long, Long> numbers = new TreeMap<>();
        ReaderConfig range = ReaderConfig.fromStart()
                .withPosition(ReaderConfig.Position.offset(from))
                .withUntilOffset(until);
        try (Reader reader = client.reader(TOPIC, 0, range)) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(PATIENCE)) {
                    Matcher own = form.matcher(new String(record.value(), UTF_8));
                    if (own.matches()) {
                        numbers.put(record.offset(), Long.parseLong(own.group(1)));
                    }
                }
            }
        }
        return numbers;
    }

    Map<String, Object> describe() {
        return describe(
                running,
                recordsPerSecond,
                ledger.counts(System.nanoTime()),
                checkError.isEmpty() ? sendError : checkError);
    }

    static Map<String, Object> notStarted() {
        return describe(false, 0, new Ledger(0).counts(0), "");
    }

    private static Map<String, Object> describe(boolean running, int rate, Ledger.Counts counts, String error) {
        return object(
                "running", running,
                "topic", TOPIC,
                "partition", 0,
                "recordsPerSecond", rate,
                "sent", counts.sent(),
                "acknowledged", counts.acknowledged(),
                "failed", counts.failed(),
                "readBack", counts.readBack(),
                "lost", counts.lost(),
                "duplicated", counts.duplicated(),
                "longestPauseMs", NANOSECONDS.toMillis(counts.longestPauseNanos()),
                "pauseMs", NANOSECONDS.toMillis(counts.pauseNanos()),
                "error", error);
    }
}
