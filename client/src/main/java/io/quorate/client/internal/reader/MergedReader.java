/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.reader;

import io.quorate.client.QuorateException;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicReader;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.internal.net.ClientLoop;
import io.quorate.client.internal.net.Durations;
import io.quorate.client.internal.route.Cluster;
import io.quorate.client.internal.route.ReadSource;
import io.quorate.client.internal.route.TopicWatch;
import io.quorate.v1.Topic;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Reads several partitions at once, and returns their records in the order of arrival. */
public final class MergedReader implements TopicReader, TopicWatch.Observer {
    private final Cluster cluster;
    private final ClientLoop loop;
    private final String topic;
    private final ReaderConfig config;
    /** The group id of partition 0 if later partitions of the topic are read as well; 0 if not. */
    private final long growingGroupId;

    private final ReaderScope scope;
    private final Map<Integer, PartitionReader> readers = new ConcurrentHashMap<>();
    private final Map<Integer, Long> positions = new ConcurrentHashMap<>();
    private final Demand demand;
    private final Turns<PartitionReader> turns = new Turns<>();
    /** Partitions whose first offset is being asked for. Loop only. */
    private final Set<Integer> starting = new HashSet<>();
    /** Readers that have returned everything. Only used by the polling thread. */
    private final Set<PartitionReader> ended = new HashSet<>();

    private long returned;
    private Optional<QuorateException> failure = Optional.empty();
    private volatile boolean finished;
    private volatile boolean closed;

    /**
     * @param growingGroupId the group id of partition 0, if partitions that are added to this topic are to be read as
     *                       well; else 0
     */
    public MergedReader(ReaderScope scope, String topic, ReaderConfig config, long growingGroupId) {
        this.scope = scope;
        this.cluster = scope.cluster();
        this.loop = cluster.loop();
        this.demand = new Demand(loop);
        this.topic = topic;
        this.config = config;
        this.growingGroupId = growingGroupId;
    }

    /** Begins to read these partitions. Loop only. */
    public void open(Map<Integer, ReadStart> starts) {
        starts.forEach(this::add);
        if (growingGroupId != 0) {
            cluster.watch(topic).add(this);
        }
    }

    private void add(int partition, ReadStart start) {
        PartitionReader reader =
                PartitionReader.open(scope, new TopicPartition(topic, partition), config, start, demand, turns::add);
        readers.put(partition, reader);
        // The polling thread may have served the new reader already.
        positions.putIfAbsent(partition, start.offset());
        if (closed) {
            reader.close();
        }
    }

    @Override
    public void onDescribed(Topic description) {
        boolean same = description.getPartitionsCount() > 0
                && description.getPartitions(0).getGroupId() == growingGroupId;
        for (int i = 0; same && i < description.getPartitionsCount(); i++) {
            int partition = i;
            if (!readers.containsKey(partition) && starting.add(partition)) {
                // The partition is newer than this reader, so all of its records are new.
                CompletableFuture<ReadStart> start =
                        ReadStart.at(Position.earliest(), cluster, topic, partition, ReadSource.of(config));
                start.whenComplete((found, error) -> {
                    starting.remove(partition);
                    if (error == null) {
                        add(partition, found);
                    }
                    // On an error, the next description of the topic causes another attempt: a new partition may have
                    // no leader yet.
                });
            }
        }
    }

    @Override
    public List<ReceivedRecord> poll(Duration timeout) {
        loop.checkNotCurrent();
        long deadline = loop.nanoTime() + Durations.nanos(timeout);
        while (!finished) {
            if (closed) {
                throw new IllegalStateException("the reader has been closed");
            }
            if (failure.isPresent()) {
                throw failure.get();
            }
            Optional<PartitionReader> next = next(deadline);
            if (next.isEmpty()) {
                return List.of();
            }
            List<ReceivedRecord> records = withinLimit(next.get(), pollNow(next.get()));
            if (!records.isEmpty()) {
                return records;
            }
        }
        return List.of();
    }

    private Optional<PartitionReader> next(long deadline) {
        while (true) {
            Optional<PartitionReader> next = turns.next();
            if (next.isPresent()) {
                return next;
            }
            demand.want();
            long left = deadline - loop.nanoTime();
            if (left <= 0) {
                return next;
            }
            turns.awaitTurn(left);
        }
    }

    private List<ReceivedRecord> pollNow(PartitionReader reader) {
        try {
            List<ReceivedRecord> records = reader.pollNow();
            if (reader.isFinished() && ended.add(reader) && growingGroupId == 0) {
                finished = ended.size() == readers.size();
            }
            return records;
        } catch (QuorateException e) {
            if (!e.isRetriable()) {
                failure = Optional.of(e);
            }
            throw e;
        } finally {
            if (reader.hasNews() && reader.isWithinBatch()) {
                turns.addFirst(reader);
            } else if (reader.hasNews()) {
                turns.add(reader);
            }
        }
    }

    private List<ReceivedRecord> withinLimit(PartitionReader reader, List<ReceivedRecord> records) {
        long left = config.limit() - returned;
        boolean reached = config.limit() > 0 && records.size() >= left;
        List<ReceivedRecord> wanted = reached ? records.subList(0, (int) left) : records;
        returned += wanted.size();
        // The reader's own position also passes the holes after its last record.
        boolean isCut = wanted.size() < records.size();
        positions.put(reader.partition(), isCut ? wanted.getLast().offset() + 1 : reader.position());
        if (reached) {
            finished = true;
            stop();
        }
        return wanted;
    }

    @Override
    public boolean isFinished() {
        return finished;
    }

    @Override
    public Map<Integer, Long> positions() {
        return new TreeMap<>(positions);
    }

    @Override
    public Optional<Duration> staleness() {
        Optional<Duration> most = Optional.of(Duration.ZERO);
        for (PartitionReader reader : readers.values()) {
            most = most.flatMap(known -> reader.staleness().map(own -> own.compareTo(known) > 0 ? own : known));
        }
        return most;
    }

    @Override
    public Map<Integer, Long> heldBackAt() {
        Map<Integer, Long> offsets = new TreeMap<>();
        readers.forEach((partition, reader) -> reader.heldBackAt().ifPresent(offset -> offsets.put(partition, offset)));
        return offsets;
    }

    @Override
    public void close() {
        closed = true;
        stop();
    }

    private void stop() {
        loop.executeUnlessEnded(() -> {
            cluster.watch(topic).remove(this);
            readers.values().forEach(PartitionReader::close);
        });
    }
}
