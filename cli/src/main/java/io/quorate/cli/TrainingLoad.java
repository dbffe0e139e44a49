/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.quorate.cli.base.Bootstrap;
import io.quorate.cli.base.LoopbackPorts;
import io.quorate.client.QuorateClient;
import io.quorate.node.server.QuorateServer;
import io.quorate.wire.BatchCompressor;
import io.quorate.wire.RecordBatchBuilder;
import io.quorate.wire.tls.CertificateAuthority;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The work on which Java's compilers are trained: small and large batches, readers, a group, transactions, TLS and Kafka's protocol.
 * It is counted in records, so a slow machine makes the same profiles.
 */
final class TrainingLoad {
    private static final String TOPIC = "load";
    private static final String KAFKA_TOPIC = "kafka";
    private static final int KAFKA_ROUNDS = 60;
    private static final int KAFKA_TIMEOUT_MILLIS = 30_000;
    private static final short PRODUCE = 0;
    private static final short FETCH = 1;
    /** Of both requests: the last one that names its topics. */
    private static final short VERSION = 12;

    private final int partitions;
    private final int divisor;
    private final Path directory;
    private final Path authorityFile;
    private final CertificateAuthority authority = CertificateAuthority.create("training");

    /** @param brief loads the same classes, but does not make their code hot */
    TrainingLoad(Path directory, boolean brief) {
        this.partitions = brief ? 3 : 100;
        this.divisor = brief ? 50 : 1;
        this.directory = directory;
        this.authorityFile = directory.resolve("ca.crt");
        authority.own().write(authorityFile, directory.resolve("ca.key"));
    }

    /** Issues the certificate of a node, and returns the settings with which it takes both TLS and plain text. */
    List<String> settings(int node) {
        Path certificate = directory.resolve(node + ".crt");
        Path key = directory.resolve(node + ".key");
        authority.issueNode(node, List.of(LoopbackPorts.HOST)).write(certificate, key);
        return List.of(
                "tls.mode=accept",
                "tls.ca_file=" + authorityFile,
                "tls.cert_file=" + certificate,
                "tls.key_file=" + key);
    }

    void run(String bootstrap, List<QuorateServer> servers) {
        String bench = "bench " + TOPIC + " --warmup 0s";
        TrainingVerb.run(
                Map.of(Bootstrap.ENVIRONMENT_KEY, bootstrap),
                directory,
                "topic create " + TOPIC + " --partitions " + partitions,
                "topic create " + KAFKA_TOPIC + " --partitions " + partitions,
                bench + " --keys --in-flight 50 --readers 1" + records(20_000),
                bench + records(100_000),
                bench + " --transaction 10" + records(500),
                "read " + TOPIC + " --group training --from start");
        TrainingVerb.run(
                Map.of(Bootstrap.ENVIRONMENT_KEY, bootstrap, "QUORATE_CA_FILE", authorityFile.toString()),
                directory,
                bench + " --keys --in-flight 200 --readers 1" + records(20_000));
        speakKafkaUntilWritten(bootstrap, servers);
        // This offset is beyond the end if the nodes have refused all batches.
        TrainingVerb.run(Map.of(Bootstrap.ENVIRONMENT_KEY, bootstrap), directory, "read " + KAFKA_TOPIC + "/0@1");
    }

    private String records(int count) {
        return " --records " + count / divisor;
    }

    /** On a busy machine the leader may change between the turns of the nodes, so that each of them refuses. */
    private void speakKafkaUntilWritten(String bootstrap, List<QuorateServer> servers) {
        long began = System.nanoTime();
        try (QuorateClient client = QuorateClient.connect(bootstrap)) {
            do {
                servers.forEach(server -> speakKafka(server.kafkaPort().orElseThrow()));
            } while (client.admin().tail(KAFKA_TOPIC, 0).highWatermark() == 0
                    && System.nanoTime() - began < TrainingVerb.PATIENCE.toNanos());
        }
    }

    /** Asks a node about all partitions. It refuses those that it does not lead, as it would after a failover. */
    private void speakKafka(int port) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(InetAddress.getAllByName(LoopbackPorts.HOST)[0], port));
            socket.setSoTimeout(KAFKA_TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            for (int round = 0; round < KAFKA_ROUNDS / divisor; round++) {
                exchange(socket, produce());
                exchange(socket, fetch(round));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void exchange(Socket socket, ByteBuffer request) throws IOException {
        socket.getOutputStream()
                .write(request.putInt(0, request.position() - Integer.BYTES).array(), 0, request.position());
        DataInputStream response = new DataInputStream(socket.getInputStream());
        response.skipNBytes(response.readInt());
    }

    // The layouts are in Kafka's protocol guide. A length is one byte here, and counts from 1. A zero ends each
    // structure.

    private ByteBuffer produce() {
        RecordBatchBuilder builder = RecordBatchBuilder.version2(0, BatchCompressor.NONE);
        builder.append(System.currentTimeMillis(), null, new byte[16]);
        byte[] batch = builder.build(0, 0, 0);
        ByteBuffer request = header(PRODUCE).put((byte) 0).putShort((short) -1).putInt(KAFKA_TIMEOUT_MILLIS);
        topic(request);
        for (int partition = 0; partition < partitions; partition++) {
            request.putInt(partition).put((byte) (batch.length + 1)).put(batch).put((byte) 0);
        }
        return request.put(new byte[2]);
    }

    private ByteBuffer fetch(long offset) {
        // As a consumer, at once, at most 1 MiB, uncommitted, without a session.
        ByteBuffer request = header(FETCH)
                .putInt(-1)
                .putInt(0)
                .putInt(1)
                .putInt(1 << 20)
                .put((byte) 0)
                .putInt(0)
                .putInt(-1);
        topic(request);
        for (int partition = 0; partition < partitions; partition++) {
            request.putInt(partition)
                    .putInt(-1)
                    .putLong(offset)
                    .putInt(-1)
                    .putLong(-1)
                    .putInt(4 << 10)
                    .put((byte) 0);
        }
        return request.put(new byte[] {0, 1, 1, 0});
    }

    private static ByteBuffer header(short api) {
        return ByteBuffer.allocate(16 << 10)
                .putInt(0)
                .putShort(api)
                .putShort(VERSION)
                .putInt(0)
                .putShort((short) 0)
                .put((byte) 0);
    }

    private void topic(ByteBuffer request) {
        request.put((byte) 2)
                .put((byte) (KAFKA_TOPIC.length() + 1))
                .put(KAFKA_TOPIC.getBytes(UTF_8))
                .put((byte) (partitions + 1));
    }
}
