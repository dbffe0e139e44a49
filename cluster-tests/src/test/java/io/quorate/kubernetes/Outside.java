/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.clients.Count;
import io.quorate.kafka.clients.NumberedTopic;
import io.quorate.kafka.clients.Seen;
import io.quorate.live.Pace;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A producer and a group's consumer of Kafka's C library, on a machine outside Kubernetes. That machine reaches only {@link #GATE}:
 * no pod, no Service and no DNS.
 */
final class Outside {
    static final String DOMAIN = "kafka.test";

    /** The address that the workers and the gateway have for that machine. */
    private static final String GATE = "203.0.113.1";

    private static final int RECORDS_PER_SECOND = 50;

    /**
     * The gateway ends a handshake if its node is down. Before version 2.2, the library takes that for a lasting error (its issue
     * 4293), and reports it for a request that has waited for this connection. The library would go on, but kcat ends.
     */
    private static final String ENDED_HANDSHAKE =
            "% ERROR: Consumer error: FindCoordinator response error: Local: SSL error";

    private final Release release;
    private final String consume;
    private final Path consumersLog;
    private final Process producer;
    private Process consumer;
    private Thread reader;
    private final AtomicInteger sent = new AtomicInteger();
    private final Queue<Seen> received = new ConcurrentLinkedQueue<>();
    private volatile boolean writing = true;

    /** Begins to write numbered records to a new topic, and to read them. */
    Outside(Release release, int port, String topic) throws IOException {
        release.quorate("topic create " + topic + " --partitions 3" + Release.PATIENTLY)
                .succeeded();
        this.release = release;
        consumersLog = release.file("logs/kcat-consumer");
        // With -E, kcat leaves a lost connection to its library.
        String kcat = "exec nsenter --net=outside kcat -E -b log." + DOMAIN + ":" + port
                + " -X security.protocol=SASL_SSL -X ssl.ca.location=log-ca.crt -X ssl.endpoint.identification.algorithm=https"
                + " -X sasl.mechanism=PLAIN -X sasl.username=admin -X sasl.password=$(cat log.password)";
        producer =
                start(kcat + " -P -K ' ' -X enable.idempotence=true -t " + topic, release.file("logs/kcat-producer"));
        consume = kcat + " -u -f '%p %o %k %s\\n' -X auto.offset.reset=earliest -G " + topic + " " + topic;
        startConsumer();
        new Thread(this::write, "outside-writer").start();
    }

    /** Starts a proxy that passes TLS through, as a gateway would for the release's routes, and gives the routes' hosts its address. */
    static void startGateway(Release release) throws IOException {
        StringBuilder proxy = new StringBuilder("""
                defaults
                  mode tcp
                  timeout connect 5s
                  timeout client 10m
                  timeout server 10m
                listen gateway
                  bind %s:443
                  tcp-request inspect-delay 1m
                  tcp-request content accept if { req.ssl_hello_type 1 }
                """.replace("%s", GATE));
        String routes = release.kubectl("get tlsroutes -o 'jsonpath={range .items[*].spec}{.hostnames[0]} "
                        + "{..backendRefs[0].name}.shop.svc:{..backendRefs[0].port}{\"\\n\"}{end}'")
                .succeeded();
        for (String route : routes.lines().toList()) {
            String host = route.substring(0, route.indexOf(' '));
            proxy.append(
                    "  use-server " + host + " if { req.ssl_sni " + host + " }\n  server " + route + " weight 0\n");
            Files.writeString(release.file("hosts"), GATE + " " + host + "\n", APPEND);
        }
        Command.run("haproxy -D -n 100 -f " + Files.writeString(release.file("haproxy.cfg"), proxy))
                .succeeded();
    }

    private void startConsumer() throws IOException {
        consumer = start(consume, consumersLog);
        Stream<String> lines = consumer.inputReader(UTF_8).lines();
        reader = new Thread(() -> lines.map(Seen::parse).forEach(received::add), "outside-reader");
        reader.start();
    }

    private Process start(String command, Path log) throws IOException {
        return new ProcessBuilder("sh", "-c", command)
                .directory(release.file("").toFile())
                .redirectError(log.toFile())
                .start();
    }

    private void write() {
        Pace pace = new Pace(RECORDS_PER_SECOND);
        try (PrintWriter input = new PrintWriter(producer.outputWriter(UTF_8), true)) {
            while (writing) {
                int number = sent.getAndIncrement();
                input.println(number + " " + NumberedTopic.valueOf(number));
                pace.await(number);
            }
        }
    }

    /** Waits until the consumer has all records that were written so far. */
    void awaitProgress() {
        int goal = Math.max(1, sent.get());
        Release.await("the consumer outside has " + goal + " records", () -> {
            if (!consumer.isAlive()) {
                String log = Files.readString(consumersLog);
                assertTrue(log.contains(ENDED_HANDSHAKE), "the consumer outside has ended:\n" + log);
                reader.join();
                startConsumer();
            }
            return Count.of(goal, List.copyOf(received)).lost() == 0;
        });
    }

    /** Ends both clients, and asserts that each record was stored once and has arrived in its order. */
    void finish() throws InterruptedException {
        writing = false;
        Release.await("the producer outside has ended", () -> !producer.isAlive());
        assertEquals(0, producer.exitValue(), "the exit code of the producer outside");
        awaitProgress();
        consumer.destroy();
        consumer.waitFor();
        // A member that joins again may get a record again, at the same offset.
        Count count = Count.of(sent.get(), received.stream().distinct().toList());
        System.out.printf(Locale.ROOT, "Kafka's clients outside, of %,d records: %s%n", sent.get(), count);
        assertEquals(Count.NONE, count);
    }
}
