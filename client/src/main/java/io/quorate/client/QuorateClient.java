/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client;

import io.quorate.client.Admin.PartitionInfo;
import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.consumer.Consumer;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.Groups;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.admin.BlockingAdmin;
import io.quorate.client.internal.admin.ClusterAdmin;
import io.quorate.client.internal.admin.FreshTopics;
import io.quorate.client.internal.admin.GroupAdmin;
import io.quorate.client.internal.admin.IssuerCalls;
import io.quorate.client.internal.admin.LinkCalls;
import io.quorate.client.internal.admin.NamespaceCalls;
import io.quorate.client.internal.admin.QueueCalls;
import io.quorate.client.internal.admin.SecurityCalls;
import io.quorate.client.internal.admin.TransactionAdmin;
import io.quorate.client.internal.consumer.PollingConsumer;
import io.quorate.client.internal.group.OpenConsumers;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Dialer;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.net.Failure;
import io.quorate.client.internal.net.Futures;
import io.quorate.client.internal.producer.AtomicWriter;
import io.quorate.client.internal.producer.BatchFormat;
import io.quorate.client.internal.producer.BatchingProducer;
import io.quorate.client.internal.producer.CompressionThreads;
import io.quorate.client.internal.producer.TransactionalId;
import io.quorate.client.internal.queue.QueueWorker;
import io.quorate.client.internal.reader.MergedReader;
import io.quorate.client.internal.reader.PartitionReader;
import io.quorate.client.internal.reader.ReadMemory;
import io.quorate.client.internal.reader.ReadStart;
import io.quorate.client.internal.reader.ReaderScope;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.ReadSource;
import io.quorate.client.internal.route.TopicValues;
import io.quorate.client.internal.session.AppendSessions;
import io.quorate.client.internal.transaction.TopicProducers;
import io.quorate.client.internal.transaction.TransactionRunner;
import io.quorate.client.link.Links;
import io.quorate.client.queue.Queues;
import io.quorate.client.queue.Worker;
import io.quorate.client.queue.WorkerConfig;
import io.quorate.client.security.IssuerAdmin;
import io.quorate.client.security.NamespaceAdmin;
import io.quorate.client.security.SecurityAdmin;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.client.transaction.Transactions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The entrance to a Quorate cluster. Thread-safe; one per process is enough.
 *
 * <p>A client has one daemon thread of its own, which also runs the callbacks of producers. Up to four more compress
 * batches while there are any, and with TLS one watches the files. {@code connect} cannot fail because of the network:
 * connections are opened when they are needed.
 *
 * <p>All producers share one stream to each node, and so do all readers and consumers. Each partition has its own flow
 * control there. A firewall may drop a connection without telling either side. So if a request times out on a
 * connection on which nothing arrives, the client opens a new one. Other requests on the old one run until their own
 * timeouts, since the node may only be slow.
 */
public final class QuorateClient implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);
    /** The largest batch, if the cluster does not name one. */
    private static final int DEFAULT_MAX_BATCH_BYTES = 1 << 20;

    private final Dialer dialer;
    private final ClientLoop loop;
    private final Cluster cluster;
    private final Admin admin;
    private final FreshTopics topics;
    private final Groups groups;
    private final AsyncAdmin asyncAdmin;
    private final Set<BatchingProducer> producers = ConcurrentHashMap.newKeySet();
    private final AppendSessions sessions;
    private final CompressionThreads compressors = new CompressionThreads();
    private final ReaderScope readers;
    private final OpenConsumers consumers;
    private final Set<QueueWorker> workers = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean closed = new AtomicBoolean();

    private QuorateClient(ClientConfig config) {
        // First, because it may refuse the configuration: no thread is left behind then.
        dialer = new Dialer(config);
        loop = new ClientLoop();
        cluster = new Cluster(loop, dialer, config);
        sessions = new AppendSessions(loop);
        asyncAdmin = new ClusterAdmin(cluster);
        admin = new BlockingAdmin(loop, asyncAdmin);
        topics = new FreshTopics(cluster);
        groups = new GroupAdmin(cluster);
        readers = new ReaderScope(cluster, new ReadMemory(config.readBufferBytes()), ConcurrentHashMap.newKeySet());
        // Each dead letter has its own record, which stays uncommitted if the letter fails.
        // The other readers of a dead-letter topic may lack a codec.
        ProducerConfig letters = ProducerConfig.DEFAULT.withStopAtFailure(false).withCompression(Compression.NONE);
        consumers = new OpenConsumers(readers, topics, topic -> producer(topic, letters));
    }

    /**
     * Opens a client with the default configuration.
     *
     * @param uri {@code quorate://host:port,host:port}. One node is enough, since it names the others. Other forms:
     *            {@link ClientConfig#addressesIn}
     * @throws InvalidAddressException if the string is malformed
     */
    public static QuorateClient connect(String uri) {
        return connect(ClientConfig.of(uri));
    }

    /** @throws IllegalArgumentException if a TLS file cannot be used, or if there are credentials without TLS */
    public static QuorateClient connect(ClientConfig config) {
        return new QuorateClient(config);
    }

    /** Creates, changes and describes topics and nodes. */
    public Admin admin() {
        checkOpen();
        return admin;
    }

    /** As {@link #admin()}, with futures. */
    public AsyncAdmin asyncAdmin() {
        checkOpen();
        return asyncAdmin;
    }

    /** Lists, describes, resets and deletes consumer groups. */
    public Groups groups() {
        checkOpen();
        return groups;
    }

    /** Creates, changes, resets and deletes queues. */
    public Queues queues() {
        checkOpen();
        return new QueueCalls(cluster);
    }

    /** Creates, describes, promotes and deletes links, which copy topics from Kafka. */
    public Links links() {
        checkOpen();
        return new LinkCalls(cluster);
    }

    /** Lists, describes and aborts transactions. */
    public Transactions transactions() {
        checkOpen();
        return new TransactionAdmin(cluster);
    }

    /** Everything that this client has written and read, for {@link ReadConsistency#SESSION}. Also after the close. */
    public Session session() {
        return cluster.session();
    }

    /** Manages users, tokens, rights and quotas. */
    public SecurityAdmin security() {
        checkOpen();
        return new SecurityCalls(cluster);
    }

    /** Manages the issuers of OpenID Connect whose tokens log in. */
    public IssuerAdmin issuers() {
        checkOpen();
        return new IssuerCalls(cluster);
    }

    /** Manages the namespaces of teams. */
    public NamespaceAdmin namespaces() {
        checkOpen();
        return new NamespaceCalls(cluster);
    }

    /**
     * Opens a producer for one topic. It also uses partitions that the topic gets later.
     *
     * @throws QuorateException if there is no such topic or partition, or no node answers
     */
    public Producer producer(String topic, ProducerConfig config) {
        return openProducer(topic, config, Optional.empty(), (producer, description) -> producer);
    }

    /**
     * Opens a writer for atomic and conditional appends to one partition.
     *
     * @param config its partition, linger and batch size have no effect here
     * @throws QuorateException if there is no such topic or partition, or no node answers
     */
    public PartitionWriter writer(String topic, int partition, ProducerConfig config) {
        return openProducer(
                topic,
                config.withPartition(partition),
                Optional.empty(),
                (producer, description) ->
                        new AtomicWriter(producer, description.partitions().get(partition)));
    }

    /** As {@link #transactionalProducer(String, ProducerConfig, Duration)}, with the defaults and a time-out of a minute. */
    public TransactionalProducer transactionalProducer(String transactionalId) {
        return transactionalProducer(transactionalId, ProducerConfig.DEFAULT, Duration.ofMinutes(1));
    }

    /**
     * Opens a producer that writes to any topics in transactions. It fences the earlier producer with this id, and aborts
     * that one's open transaction.
     *
     * @param transactionalId the same across the restarts of an application's instance, and used by no other instance
     * @param config for each topic by itself. It names no partition and no identity
     * @param timeout the cluster aborts a transaction that is open for longer; at most a day. Readers wait for an open
     *     transaction, so this is also how long a producer that has died can hold them back
     * @throws QuorateException if the cluster has no transactions yet, or no coordinator answers
     */
    public TransactionalProducer transactionalProducer(
            String transactionalId, ProducerConfig config, Duration timeout) {
        checkOpen();
        if (config.partition().isPresent() || config.identity().isPresent()) {
            throw new IllegalArgumentException("the configuration of a transactional producer names a partition or an"
                    + " identity; leave them out, and give a partition to Transaction.send");
        }
        return new TransactionRunner(
                cluster,
                transactionalId,
                timeout,
                config.deliveryTimeout(),
                id -> new TopicProducers(
                        topic -> openProducer(
                                topic,
                                // A failed record aborts its transaction, whose caller must get that very failure.
                                config.withStopAtFailure(false)
                                        .withIdentity(
                                                id.identity().producerId(),
                                                id.identity().epoch()),
                                Optional.of(id),
                                (producer, description) -> producer),
                        this::describeWith));
    }

    /** @param face makes the object that the application gets, on the loop */
    private <P> P openProducer(
            String topic,
            ProducerConfig config,
            Optional<TransactionalId> transactionalId,
            BiFunction<BatchingProducer, TopicInfo, P> face) {
        checkOpen();
        Failure.prepare();
        BatchFormat format = new BatchFormat(config.compression(), compressors);
        TopicInfo description = describeWith(topic, config.partition().orElse(0));
        int maxBatchBytes = maxBatchBytes(description);
        return opened(() -> {
            BatchingProducer producer = new BatchingProducer(
                    cluster, sessions, description, config, format, maxBatchBytes, transactionalId, producers::remove);
            producers.add(producer);
            producer.start();
            return face.apply(producer, description);
        });
    }

    private TopicInfo describeWith(String topic, int partition) {
        TopicInfo description = topics.describeWith(topic, partition);
        int partitions = description.partitions().size();
        if (partition >= partitions) {
            throw new QuorateException(
                    "UNKNOWN_PARTITION",
                    "topic '" + topic + "' has " + partitions + " partitions, counted from 0; there is no partition "
                            + partition,
                    false,
                    Outcome.NOT_APPLIED,
                    null);
        }
        return description;
    }

    /** The size of the largest batch that a topic accepts: its own limit, or else the cluster's. */
    public int maxBatchBytes(String topic) {
        checkOpen();
        return maxBatchBytes(describeWith(topic, 0));
    }

    private int maxBatchBytes(TopicInfo topic) {
        if (topic.maxBatchBytes() > 0) {
            return topic.maxBatchBytes();
        }
        int bytes = loop.await(loop.call(cluster::maxBatchBytes));
        return bytes > 0 ? bytes : DEFAULT_MAX_BATCH_BYTES;
    }

    /**
     * Opens a reader of one partition. It continues by itself after a change of leader or replica.
     *
     * @throws QuorateException if the cluster has to be asked where to begin, and no suitable replica answers
     */
    public Reader reader(String topic, int partition, ReaderConfig config) {
        checkOpen();
        ReadStart start = loop.await(ReadStart.at(config.position(), cluster, topic, partition, ReadSource.of(config)));
        return opened(() -> PartitionReader.open(readers, topic, partition, config, start));
    }

    /**
     * Opens a reader that goes on after a record that the application has seen. If a recovery or a restore from a backup
     * has lost that record, {@code poll} fails as HISTORY_CHANGED.
     *
     * @param config its position is the offset after that record
     * @param lastGeneration the {@link ReceivedRecord#generation} of that record
     */
    public Reader reader(String topic, int partition, ReaderConfig config, long lastGeneration) {
        checkOpen();
        if (!(config.position() instanceof Position.Offset) || lastGeneration < 0) {
            throw new IllegalArgumentException("the position is " + config.position() + " and lastGeneration is "
                    + lastGeneration + "; give the offset after a record, and that record's generation");
        }
        ReadStart start = loop.await(ReadStart.at(config.position(), cluster, topic, partition, ReadSource.of(config)));
        return opened(() -> PartitionReader.open(readers, topic, partition, config, start.after(lastGeneration)));
    }

    /**
     * Opens a reader of all partitions of a topic. If it follows, it also reads partitions that the topic gets later.
     *
     * @param config the position applies to each partition, so it cannot be an offset. The limit counts the records of
     *               all partitions together
     * @throws IllegalArgumentException if the configuration names an offset
     * @throws QuorateException if there is no such topic, or the cluster has to be asked where to begin and no suitable
     *         replica answers
     */
    public TopicReader reader(String topic, ReaderConfig config) {
        checkOpen();
        List<PartitionInfo> partitions = describeTopic(topic, config).partitions();
        long growingGroupId = config.follow() ? partitions.get(0).groupId() : 0;
        return reader(topic, partitions.stream().map(PartitionInfo::partition).toList(), config, growingGroupId);
    }

    /**
     * Describes a topic for an application that reads each of its partitions by itself. The list of partitions is as
     * fresh as this read. That of {@link Admin#describeTopic} may come from a node that is cut off.
     *
     * @throws QuorateException if there is no such topic, or no node can prove that its description is that fresh
     */
    public TopicInfo describeTopic(String topic, ReaderConfig read) {
        checkOpen();
        return topics.describe(topic, ReadSource.of(read));
    }

    /** As {@link #reader(String, ReaderConfig)}, for some of the partitions. */
    public TopicReader reader(String topic, Set<Integer> partitions, ReaderConfig config) {
        checkOpen();
        if (partitions.isEmpty()) {
            throw new IllegalArgumentException("the set of partitions of '" + topic + "' is empty; name at least one");
        }
        return reader(topic, List.copyOf(partitions), config, 0);
    }

    private TopicReader reader(String topic, List<Integer> partitions, ReaderConfig config, long growingGroupId) {
        if (config.position() instanceof Position.Offset || config.untilOffset().isPresent()) {
            throw new IllegalArgumentException("each partition of '" + topic
                    + "' has its own offsets: read one partition, or begin at earliest, latest or a time");
        }
        Map<Integer, CompletableFuture<ReadStart>> asked = new HashMap<>();
        for (int partition : partitions) {
            asked.put(partition, ReadStart.at(config.position(), cluster, topic, partition, ReadSource.of(config)));
        }
        Map<Integer, ReadStart> starts = new HashMap<>();
        asked.forEach((partition, start) -> starts.put(partition, loop.await(start)));
        return opened(() -> {
            MergedReader reader = new MergedReader(readers, topic, config, growingGroupId);
            reader.open(starts);
            return reader;
        });
    }

    /** As {@link #values(String, ReaderConfig)}, from the leaders. */
    public Values values(String topic) {
        return values(topic, ReaderConfig.fromStart());
    }

    /**
     * Gives access to the latest values of the keys in a compacted topic.
     *
     * @param config only its choice of replica and freshness counts
     * @throws QuorateException if there is no such topic, or no node can prove that its description is that fresh
     */
    public Values values(String topic, ReaderConfig config) {
        return new TopicValues(cluster, describeTopic(topic, config), ReadSource.of(config), this::checkOpen);
    }

    /** As {@link #consumer(List, ConsumerConfig)}, for one topic. */
    public Consumer consumer(String topic, ConsumerConfig config) {
        return consumer(List.of(topic), config);
    }

    /**
     * Opens a consumer of all partitions of these topics, also of those that are added later.
     *
     * @throws QuorateException if a topic does not exist, or no node answers
     */
    public Consumer consumer(List<String> topics, ConsumerConfig config) {
        checkOpen();
        return consumers.ofTopics(topics, config);
    }

    /** As {@link #consumer(String, List, ConsumerConfig)}, for one topic. */
    public GroupConsumer consumer(String group, String topic, ConsumerConfig config) {
        return consumer(group, List.of(topic), config);
    }

    /**
     * Joins a consumer group, which is created if necessary. The member gets its partitions while it polls.
     *
     * @throws QuorateException if a topic does not exist, the group refuses the member, or no coordinator answers
     */
    public GroupConsumer consumer(String group, List<String> topics, ConsumerConfig config) {
        checkOpen();
        return consumers.inGroup(group, topics, config);
    }

    /** As {@link #consumer(List, ConsumerConfig)}, for exactly these partitions. */
    public Consumer consumerOfPartitions(Set<TopicPartition> partitions, ConsumerConfig config) {
        checkOpen();
        return consumers.ofPartitions(partitions, config);
    }

    /**
     * Opens a worker of a queue. It takes no record before {@link Worker#run}.
     *
     * @throws QuorateException if there is no such queue, or no node answers
     */
    public Worker worker(String queue, WorkerConfig config) {
        Failure.prepare();
        List<String> sources = queues().describe(queue).topics();
        // Any node serves a worker, but a leader saves a hop for its own partitions.
        int firstNode = config.topic()
                .or(() -> sources.stream().findFirst())
                .map(topic -> admin.describeTopic(topic).partitions())
                .map(all ->
                        all.get(ThreadLocalRandom.current().nextInt(all.size())).leaderId())
                .orElse(0);
        return opened(() -> new QueueWorker(cluster, queue, config, firstNode, workers));
    }

    /**
     * Opens a producer or reader. An interrupt does not end this half-way: the caller could not close an object that it
     * never got.
     */
    private <R> R opened(Supplier<R> opening) {
        return loop.finish(opening)
                .orElseThrow(() -> Futures.interrupted(new InterruptedException("while it was opened")));
    }

    /** As {@link #close(Duration)}, with 30 s. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    /**
     * Closes consumers and workers, then producers, then readers and connections. Running handlers, last commits and
     * unacknowledged records share the {@code timeout}. If one of these steps uses it up, each later one still gets a second.
     *
     * @throws QuorateException after everything has been closed: if a handler was still running, a last commit failed,
     *         or records were not acknowledged; see {@link Producer#close(Duration)}
     */
    public void close(Duration timeout) {
        loop.checkNotCurrent();
        cluster.onClosing();
        if (closed.getAndSet(true)) {
            return;
        }
        // Consumers and workers come first, since their handlers may still use producers.
        long nanos = Durations.nanos(timeout);
        long end = loop.nanoTime() + nanos;
        workers.forEach(Worker::stop);
        List<RuntimeException> failures = consumers.closeAll(end);
        workers.forEach(worker -> worker.endWithin(end - loop.nanoTime()).ifPresent(failures::add));
        long now = loop.nanoTime();
        long deadline = now + Math.max(end - now, Math.min(nanos, PollingConsumer.GRACE_NANOS));
        for (BatchingProducer producer : producers) {
            try {
                producer.close(Duration.ofNanos(Math.max(0, deadline - loop.nanoTime())));
            } catch (QuorateException e) {
                failures.add(e);
            }
        }
        readers.open().forEach(Reader::close);
        try {
            loop.finishUnlessBlocked(deadline, () -> {
                // Also the producers that another thread is closing: every record must get its result before the loop
                // ends.
                producers.forEach(BatchingProducer::stop);
                cluster.close();
            });
            dialer.awaitChannels(loop, Math.min(nanos, PollingConsumer.GRACE_NANOS));
        } catch (QuorateException e) {
            failures.add(e);
        } finally {
            compressors.shutdown();
            dialer.close();
            loop.shutdown();
        }
        if (!failures.isEmpty()) {
            RuntimeException first = failures.get(0);
            failures.stream().filter(other -> !other.equals(first)).forEach(first::addSuppressed);
            throw first;
        }
    }

    private void checkOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the client has been closed");
        }
    }
}
