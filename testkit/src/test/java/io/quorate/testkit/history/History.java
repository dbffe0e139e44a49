/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static io.quorate.testkit.history.Await.holdsWithin;
import static io.quorate.testkit.history.Setup.DEAD;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Admin.TopicInfo;
import io.quorate.client.AppendResult;
import io.quorate.client.LogRecord;
import io.quorate.client.PartitionWriter;
import io.quorate.client.ProducerConfig;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.TopicOptions;
import io.quorate.client.consumer.Checkpoint;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.client.transaction.TransactionalProducer;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestClusterConfig;
import io.quorate.testkit.TestNode;
import io.quorate.testkit.history.Application.Ending;
import java.time.Duration;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Random events in the life of five groups that read the same two topics. The seed decides the events; the threads of
 * the machine decide how they interleave.
 */
final class History implements AutoCloseable {
    private static final int EVENTS = 50;
    private static final int MAX_PARTITIONS = 5;
    private static final String LASTING = "lasting";
    private static final String PASSING = "passing";
    /** Longer than the wait for a first assignment, and than a short processing timeout. */
    private static final Duration LONGEST_LULL = Duration.ofMillis(700);

    private static final TopicOptions COMPACTED = TopicOptions.NONE
            .withSetting("cleanup.policy", "compact")
            .withSetting("compaction", "on")
            .withSetting("segment.ms", "200")
            .withSetting("min.cleanable.dirty.ratio", "0");

    private enum Appending {
        PLAIN,
        COMMITTED,
        ABORTED
    }

    private final SplittableRandom random;

    /** Whether the lasting topic has holes. */
    private final boolean compacts;

    private final TestCluster cluster =
            TestCluster.start(TestClusterConfig.ofNodes(3).withSetting("log.retention_check_interval_ms", "200"));
    private final List<Group> groups = Group.ofEachKind();
    /** Of all partitions that exist. */
    private final Map<TopicPartition, Long> ends = new TreeMap<>();

    private final Map<TopicPartition, Long> groupIds = new TreeMap<>();
    private final List<String> story = new ArrayList<>();
    private QuorateClient operator = QuorateClient.connect(cluster.uri());

    private long deadLettersRead;
    private boolean refusesLetters;

    History(long seed) {
        random = new SplittableRandom(seed);
        compacts = seed % 2 == 0;
    }

    /** The events so far. */
    String story() {
        return String.join("\n", story);
    }

    void play() {
        operator.admin().createTopic(DEAD, 1, 0);
        operator.admin().createTopic(Application.COPIES, 1, 0);
        operator.admin().createTopic(Application.OUTPUT, 1, 0, limit(Contents.SMALL_LIMIT));
        if (random.nextBoolean()) {
            changeLimitOfLetters();
        }
        create(LASTING);
        create(PASSING);
        append();
        groups.forEach(this::start);
        for (int event = 0; event < EVENTS; event++) {
            happen();
            if (random.nextInt(4) == 0) {
                lull();
            }
            groups.forEach(this::check);
        }
        endAll();
        if (compacts) {
            assertTrue(holdsWithin(Duration.ofMinutes(1), this::getsHoles), "nothing is compacted");
        }
        story.add("a healthy member of each group reads the rest");
        groups.forEach(group -> open(group, Setup.healthy(group)));
        for (Group group : groups) {
            assertTrue(
                    holdsWithin(
                            Duration.ofMinutes(1), () -> check(group).stream().allMatch(this::isAtEnd)),
                    () -> group.name() + " does not reach the end: " + check(group));
        }
        endAll();
        groups.stream().filter(Group::transacts).forEach(this::checkCopies);
    }

    /** Each record that the group has committed must have exactly one copy. */
    private void checkCopies(Group group) {
        assertTrue(
                holdsWithin(
                        Duration.ofMinutes(1),
                        () -> operator.transactions().listUnfinished().isEmpty()),
                "a transaction does not end");
        Map<Long, List<Integer>> copies = new TreeMap<>();
        groupIds.values().forEach(groupId -> copies.put(groupId, new ArrayList<>()));
        try (Reader reader = operator.reader(Application.COPIES, 0, ReaderConfig.fromStart())) {
            while (!reader.isFinished()) {
                for (ReceivedRecord copy : reader.poll(Duration.ofSeconds(1))) {
                    // Those of a deleted topic have no offsets that could keep them single.
                    copies.getOrDefault(Long.valueOf(new String(copy.key().orElseThrow(), UTF_8)), new ArrayList<>())
                            .add(Integer.valueOf(new String(copy.value(), UTF_8)));
                }
            }
        }
        group.ledger().onCopies(copies);
        check(group);
    }

    private boolean getsHoles() {
        append();
        return holdsWithin(LONGEST_LULL, this::hasHoles);
    }

    private boolean hasHoles() {
        try (Reader reader = operator.reader(LASTING, 0, ReaderConfig.fromStart())) {
            long groupId = requireNonNull(groupIds.get(new TopicPartition(LASTING, 0)));
            long first = reader.position();
            long withoutHoles = first;
            while (!reader.isFinished()) {
                withoutHoles += reader.poll(Duration.ofSeconds(1)).size();
            }
            long aborted = LongStream.range(first, reader.position())
                    .filter(offset -> groups.get(0).ledger().isAborted(groupId, offset))
                    .count();
            return withoutHoles + aborted < reader.position();
        }
    }

    private boolean isCompacted(String topic) {
        return compacts && topic.equals(LASTING);
    }

    private void lull() {
        holdsWithin(LONGEST_LULL, () -> applications().stream().allMatch(Application::isAtRest));
    }

    private void happen() {
        Group group = oneOf(groups);
        switch (random.nextInt(32)) {
            case 0, 1, 2, 3 -> append();
            case 4, 5, 6, 7, 27, 28, 29, 30 -> start(group);
            case 8, 9 -> {
                int number = 1 + random.nextInt(6);
                toOneOf(group, "fails at its record " + number, application -> application.failAtRecord(number));
                append();
            }
            case 10 -> toOneOf(group, "blocks", Application::block);
            case 11 -> {
                story.add("all handlers go on");
                applications().forEach(Application::unblock);
            }
            case 12, 13 -> {
                Ending how = oneOf(List.of(Ending.values()));
                toOneOf(group, "ends by " + how, application -> application.end(how));
            }
            case 14 -> {
                story.add("all members of " + group.name() + " stop");
                group.applications().forEach(application -> application.end(Ending.STOP));
            }
            case 15, 16 -> grow(oneOf(topics()));
            case 17 -> deleteOrCreate();
            case 18 -> trim();
            case 19 -> toOneOf(group, "pauses or resumes", Application::pauseOrResume);
            case 20 -> {
                toOneOf(group, "seeks back", Application::rewind);
                append();
            }
            case 21, 22 -> {
                toOneOf(group, "is interrupted", Application::interrupt);
                append();
            }
            case 23 -> changeLimitOfLetters();
            case 24 -> delayLetters();
            case 25 -> cutOff(oneOf(List.of(cluster.registryLeader(), oneOf(cluster.nodes()))));
            case 26 -> hangWhileTopicChanges();
            default -> breakConnections(oneOf(cluster.nodes()));
        }
    }

    private void start(Group group) {
        Setup setup = Setup.draw(random, group);
        story.add("member " + group.applications().size() + " of " + group.name() + " starts: " + setup);
        try {
            open(group, setup);
        } catch (QuorateException e) {
            if (!e.isTransient()) {
                throw e;
            }
            story.add("it could not: " + e.getMessage());
        }
    }

    private void open(Group group, Setup setup) {
        group.applications().add(new Application(cluster.clientConfig(), group, topics(), setup));
    }

    private static TopicOptions limit(String bytes) {
        return TopicOptions.NONE.withSetting("max.batch.bytes", bytes);
    }

    private void changeLimitOfLetters() {
        refusesLetters = !refusesLetters;
        story.add("large dead letters are " + (refusesLetters ? "refused" : "taken"));
        operator.admin().alterTopic(DEAD, 0, limit(refusesLetters ? Contents.SMALL_LIMIT : "1000000"));
    }

    private void delayLetters() {
        TestNode leader = cluster.leader(DEAD, 0);
        append();
        story.add("node " + leader.id() + ", which takes the dead letters, answers late");
        leader.mute();
        lull();
        leader.unmute();
    }

    /** The node misses the changes of a topic, and clients still reach it. */
    private void cutOff(TestNode node) {
        story.add("node " + node.id() + " is cut off from the others");
        node.isolate();
        operator.close();
        operator = QuorateClient.connect(cluster.registryLeader().address());
        if (random.nextInt(3) == 0) {
            deleteOrCreate();
        }
        String topic = oneOf(topics());
        grow(topic);
        start(oneOf(groups));
        story.add("new clients of node " + node.id() + " read " + topic);
        // This client is new, so its session lacks the earlier appends.
        ends.keySet().forEach(partition -> operator.admin().tail(partition.topic(), partition.partition()));
        WholeReads.check(node, operator.session().token(), topic, ends);
        story.add("node " + node.id() + " reaches the others again");
        cluster.heal();
    }

    /** The members with a short processing timeout have to join anew, perhaps without one of their topics. */
    private void hangWhileTopicChanges() {
        story.add("all handlers block");
        applications().forEach(Application::block);
        append();
        holdsWithin(LONGEST_LULL, () -> applications().stream().allMatch(Application::hasLeftIfImpatient));
        deleteOrCreate();
        story.add("all handlers go on");
        applications().forEach(Application::unblock);
        lull();
    }

    private void toOneOf(Group group, String event, Consumer<Application> action) {
        // One draw, however many members run: that depends on the threads, and must not change later draws.
        int draw = random.nextInt(Integer.MAX_VALUE);
        List<Application> running =
                group.applications().stream().filter(Application::isRunning).toList();
        if (!running.isEmpty()) {
            Application chosen = running.get(draw % running.size());
            story.add("member " + group.applications().indexOf(chosen) + " of " + group.name() + " " + event);
            action.accept(chosen);
        }
    }

    private void append() {
        Map<TopicPartition, List<LogRecord>> news = new TreeMap<>();
        ends.forEach((partition, end) -> {
            if (random.nextInt(3) > 0) {
                long groupId = requireNonNull(groupIds.get(partition));
                news.put(
                        partition,
                        LongStream.range(end, end + 1 + random.nextInt(12))
                                .mapToObj(offset -> isCompacted(partition.topic())
                                        ? Contents.inCompactedTopic(groupId, offset)
                                        : Contents.at(groupId, offset))
                                .toList());
            }
        });
        Appending how = oneOf(List.of(Appending.PLAIN, Appending.PLAIN, Appending.COMMITTED, Appending.ABORTED));
        if (how == Appending.PLAIN) {
            news.forEach((partition, records) -> {
                try (PartitionWriter writer =
                        operator.writer(partition.topic(), partition.partition(), ProducerConfig.DEFAULT)) {
                    writer.append(records).join();
                }
            });
        } else {
            appendInTransaction(news, how == Appending.ABORTED);
        }
        news.forEach((partition, records) -> ends.merge(partition, (long) records.size(), Long::sum));
        story.add("records are appended, " + how + ": " + ends);
    }

    private void appendInTransaction(Map<TopicPartition, List<LogRecord>> news, boolean aborts) {
        try (TransactionalProducer producer = operator.transactionalProducer("operator")) {
            producer.transact(transaction -> {
                IdentityHashMap<CompletableFuture<AppendResult>, Long> sent = new IdentityHashMap<>();
                news.forEach((partition, records) -> records.forEach(record -> sent.put(
                        transaction.send(partition.topic(), partition.partition(), record), groupIds.get(partition))));
                if (aborts) {
                    sent.forEach((result, groupId) -> groups.forEach(group ->
                            group.ledger().onAborted(groupId, result.join().offset())));
                    throw new Application.Mishap();
                }
            });
        } catch (Application.Mishap aborted) {
            assertEquals(List.of(), List.of(aborted.getSuppressed()), "the abort has failed");
        }
    }

    private void create(String topic) {
        story.add(topic + " is created");
        TopicOptions options = isCompacted(topic) ? COMPACTED : TopicOptions.NONE;
        note(operator.admin().createTopic(topic, 1 + random.nextInt(2), 0, options));
        if (isCompacted(topic)) {
            groups.forEach(group -> group.ledger().onCompacted(topic));
        }
    }

    private void grow(String topic) {
        int partitions = 1
                + (int) ends.keySet().stream()
                        .filter(partition -> partition.topic().equals(topic))
                        .count();
        if (partitions <= MAX_PARTITIONS) {
            story.add(topic + " grows to " + partitions + " partitions");
            note(operator.admin()
                    .alterTopic(topic, partitions, TopicOptions.NONE.withSetting("keys.may.move", "true")));
            append();
        }
    }

    private void note(TopicInfo topic) {
        topic.partitions().forEach(info -> {
            TopicPartition partition = new TopicPartition(topic.name(), info.partition());
            ends.putIfAbsent(partition, 0L);
            groupIds.put(partition, info.groupId());
            groups.forEach(
                    group -> group.database().ifPresent(database -> database.onCreated(partition, info.groupId())));
        });
    }

    private void deleteOrCreate() {
        if (topics().contains(PASSING)) {
            story.add(PASSING + " is deleted");
            operator.admin().deleteTopic(PASSING);
            ends.keySet().removeIf(partition -> partition.topic().equals(PASSING));
            groupIds.keySet().retainAll(ends.keySet());
            groups.forEach(group -> group.ledger().onDeleted(PASSING));
            if (random.nextBoolean()) {
                return;
            }
        }
        create(PASSING);
    }

    private void trim() {
        TopicPartition partition = oneOf(List.copyOf(ends.keySet()));
        story.add(partition + " is trimmed to its end");
        operator.admin().trim(partition.topic(), partition.partition(), ends.get(partition));
    }

    private void breakConnections(TestNode node) {
        // The operator's own connections are not under test.
        operator.close();
        if (random.nextInt(4) == 0) {
            story.add("node " + node.id() + " is killed and started");
            node.kill();
            node.restart();
        } else {
            story.add("the connections to node " + node.id() + " die");
            node.dropConnections();
        }
        operator = QuorateClient.connect(cluster.uri());
    }

    private List<GroupPosition> check(Group group) {
        List<GroupPosition> positions = operator.groups().offsets(group.name(), topics().toArray(String[]::new));
        List<Checkpoint> stored = group.database().map(Database::all).orElse(List.of());
        readDeadLetters();
        group.ledger().check(positions, ends::get);
        stored.stream()
                .filter(checkpoint -> groupIds.containsValue(checkpoint.groupId()))
                .forEach(group.ledger()::check);
        return positions;
    }

    private void readDeadLetters() {
        ReaderConfig unread = ReaderConfig.fromStart().withPosition(Position.offset(deadLettersRead));
        try (Reader reader = operator.reader(DEAD, 0, unread)) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofSeconds(1))) {
                    DeadLetter letter = DeadLetter.from(record).orElseThrow();
                    groups.forEach(group -> group.ledger().onDeadLetter(letter));
                    deadLettersRead++;
                }
            }
        }
    }

    private boolean isAtEnd(GroupPosition at) {
        return at.commit().map(GroupPosition.Commit::offset).equals(Optional.of(ends.get(at.partition())));
    }

    private List<String> topics() {
        return ends.keySet().stream().map(TopicPartition::topic).distinct().toList();
    }

    private List<Application> applications() {
        return groups.stream().flatMap(group -> group.applications().stream()).toList();
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void endAll() {
        applications().forEach(application -> application.end(Ending.STOP));
        applications().forEach(Application::unblock);
        applications().forEach(Application::awaitEnd);
    }

    @Override
    public void close() {
        try (cluster;
                QuorateClient last = operator) {
            endAll();
        }
    }
}
