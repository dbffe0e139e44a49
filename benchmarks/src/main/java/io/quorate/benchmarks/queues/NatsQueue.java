/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.benchmarks.queues;

import static java.util.Objects.requireNonNull;

import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.JetStreamOptions;
import io.nats.client.JetStreamSubscription;
import io.nats.client.Message;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.ClusterInfo;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.StreamConfiguration;
import io.nats.client.impl.AckType;
import io.quorate.benchmarks.peers.Contender;
import io.quorate.benchmarks.peers.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A stream of NATS JetStream with a pull consumer, both replicated and on files. Workers call the consumer's leader. */
final class NatsQueue implements WorkQueue {
    /** Runs the {@code nats-server} of the path. Flushing needs version 2.10. */
    record Servers(boolean flushes, int basePort) implements Nodes {
        @Override
        public List<String> prepare(int node, Path directory) throws IOException {
            List<String> routes = IntStream.rangeClosed(1, Contender.NODES)
                    .mapToObj(other -> "nats://" + peerAddress(other))
                    .toList();
            Files.write(
                    directory.resolve("nats.conf"),
                    List.of(
                            "server_name: n" + node,
                            "listen: " + clientAddress(node),
                            "jetstream { store_dir: data" + (flushes ? ", sync_interval: always }" : " }"),
                            "cluster { name: comparison, listen: \"" + peerAddress(node) + "\", routes: " + routes
                                    + " }"));
            return List.of("nats-server", "-c", "nats.conf");
        }
    }

    private final Servers servers;
    private final String name;
    private final List<Connection> connections = new ArrayList<>();
    private final JetStreamManagement management;
    private final JetStream publisher;

    NatsQueue(Servers servers, String name) throws Exception {
        this.servers = servers;
        this.name = name;
        this.management = connect(1).jetStreamManagement();
        Contender.await("a stream of NATS", Contender.LEADER_POLL, this::addStream);
        management.addOrUpdateConsumer(
                name,
                ConsumerConfiguration.builder()
                        .durable(name)
                        .filterSubject(name)
                        .build());
        this.publisher = connect(leaderOf(management.getStreamInfo(name).getClusterInfo()))
                .jetStream();
    }

    private boolean addStream() {
        try {
            management.addStream(StreamConfiguration.builder()
                    .name(name)
                    .subjects(name)
                    .replicas(Contender.NODES)
                    .build());
            return true;
        } catch (IOException | JetStreamApiException notReady) {
            System.err.println(notReady);
            return false;
        }
    }

    private static int leaderOf(@Nullable ClusterInfo group) {
        return Integer.parseInt(
                requireNonNull(requireNonNull(group).getLeader()).substring(1));
    }

    private Connection connect(int node) throws IOException, InterruptedException {
        // The client gives up a request at its next cleanup, and a server that flushes has a long backlog.
        Connection connection = Nats.connectReconnectOnConnect(Options.builder()
                .server(servers.clientAddress(node))
                .requestCleanupInterval(Contender.PATIENCE)
                .build());
        connections.add(connection);
        return connection;
    }

    @Override
    public void append(byte[] record, Consumer<@Nullable Exception> done) {
        var _ = publisher
                .publishAsync(name, record)
                .whenComplete((ack, failure) -> done.accept(failure == null ? null : new ExecutionException(failure)));
    }

    @Override
    public Worker worker(int recordsPerCall) throws Exception {
        Connection connection =
                connect(leaderOf(management.getConsumerInfo(name, name).getClusterInfo()));
        JetStreamSubscription pulls = connection.jetStream().subscribe(name, PullSubscribeOptions.bind(name, name));
        List<Message> held = new ArrayList<>();
        return new Worker() {
            @Override
            public int next() {
                // As with the other logs, the request for more does not wait for the confirmations.
                List<CompletableFuture<Message>> confirmations = acknowledge();
                held.addAll(pulls.fetch(recordsPerCall, WAIT));
                confirmations.forEach(CompletableFuture::join);
                return held.size();
            }

            @Override
            public void accept() {
                acknowledge().forEach(CompletableFuture::join);
            }

            private List<CompletableFuture<Message>> acknowledge() {
                List<CompletableFuture<Message>> sent = held.stream()
                        .map(message -> connection.request(message.getReplyTo(), AckType.AckAck.bytes))
                        .toList();
                held.clear();
                return sent;
            }
        };
    }

    @Override
    public void delete() throws Exception {
        // The default timeout of 2 s is too short for a large stream.
        connections
                .get(0)
                .jetStreamManagement(JetStreamOptions.builder()
                        .requestTimeout(Contender.PATIENCE)
                        .build())
                .deleteStream(name);
        for (Connection connection : connections) {
            connection.close();
        }
    }
}
