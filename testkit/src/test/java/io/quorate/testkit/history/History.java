/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import static io.quorate.testkit.history.Await.holdsWithin;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.ConsumerConfig.CommitMode;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.FailurePolicy;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.TopicPartition;
import io.quorate.testkit.TestCluster;
import io.quorate.testkit.TestNode;
import io.quorate.testkit.history.Application.Ending;
import io.quorate.testkit.history.Application.Habits;
import io.quorate.testkit.history.Application.Style;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Random events in the life of three groups that read the same two topics. The seed decides the events; the threads of
 * the machine decide how they interleave.
 */
final class History implements AutoCloseable {
    private static final int EVENTS = 50;
    private static final int MAX_PARTITIONS = 5;
    private static final String LASTING = "lasting";
    private static final String PASSING = "passing";
    private static final String DEAD = "dead";
    /** Longer than the wait for a first assignment, and than a short processing timeout. */
    private static final Duration LONGEST_LULL = Duration.ofMillis(700);

    private record Group(String name, Supplier<Position> start, Ledger ledger, List<Application> applications) {
        Group(String name, Supplier<Position> start, boolean skipsThePast) {
            this(name, start, new Ledger(name, skipsThePast), new ArrayList<>());
        }
    }

    private final SplittableRandom random;
    private final TestCluster cluster = TestCluster.start(3);
    private final List<Group> groups = List.of(
            new Group("from-zero", () -> Position.offset(0), false),
            new Group("from-latest", Position::latest, true),
            new Group("from-now", () -> Position.since(Instant.now()), true));
    /** Of all partitions that exist. */
    private final Map<TopicPartition, Long> ends = new TreeMap<>();

    private final List<String> story = new ArrayList<>();
    private QuorateClient operator = QuorateClient.connect(cluster.uri());

    private long deadLettersRead;

    History(long seed) {
        random = new SplittableRandom(seed);
    }

    /** The events so far. */
    String story() {
        return String.join("\n", story);
    }

    void play() {
        operator.admin().createTopic(DEAD, 1, 0);
        create(LASTING);
        create(PASSING);
        append();
        groups.forEach(this::start);
        for (int event = 0; event < EVENTS; event++) {
            happen();
            if (random.nextInt(4) == 0) {
                holdsWithin(LONGEST_LULL, () -> applications().stream().allMatch(Application::isAtRest));
            }
            groups.forEach(this::check);
        }
        endAll();
        story.add("a healthy member of each group reads the rest");
        groups.forEach(group -> open(group, ConsumerConfig.DEFAULT, new Habits(Style.RUN, false, false)));
        for (Group group : groups) {
            assertTrue(
                    holdsWithin(
                            Duration.ofMinutes(1), () -> check(group).stream().allMatch(this::isAtEnd)),
                    () -> group.name() + " does not reach the end: " + check(group));
        }
    }

    private void happen() {
        Group group = oneOf(groups);
        switch (random.nextInt(22)) {
            case 0, 1, 2, 3 -> append();
            case 4, 5, 6, 7 -> start(group);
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
            default -> breakConnections(oneOf(cluster.nodes()));
        }
    }

    private void start(Group group) {
        ConsumerConfig config = ConsumerConfig.DEFAULT
                .withCommitMode(oneOf(List.of(CommitMode.values())))
                .withMaxPollRecords(oneOf(List.of(1, 4, 500)))
                .withProcessingTimeout(oneOf(List.of(Duration.ofMillis(300), Duration.ofMinutes(5))));
        Habits habits = new Habits(oneOf(List.of(Style.values())), random.nextBoolean(), random.nextBoolean());
        config = random.nextInt(4) == 0 ? config.withInstanceId("static") : config;
        if (habits.style().takesSingleRecords()) {
            config = config.withParallelism(oneOf(List.of(1, 4, 4)));
            config = oneOf(policies(group)).map(config::withFailurePolicy).orElse(config);
        }
        story.add("member " + group.applications().size() + " of " + group.name() + " starts: " + habits + ", "
                + config.commitMode() + ", " + config.instanceId().orElse("dynamic") + ", " + config.parallelism()
                + " handlers, "
                + config.failurePolicy().map(FailurePolicy::action));
        try {
            open(group, config, habits);
        } catch (QuorateException e) {
            if (!e.isTransient()) {
                throw e;
            }
            story.add("it could not: " + e.getMessage());
        }
    }

    private static List<Optional<FailurePolicy>> policies(Group group) {
        Duration backoff = Duration.ofMillis(15);
        FailurePolicy skip = FailurePolicy.skip()
                .withListener((record, cause, attempts) -> group.ledger().onProcessed(record));
        return List.of(
                Optional.empty(),
                Optional.of(FailurePolicy.stop().withBackoff(backoff, backoff)),
                Optional.of(skip.withBackoff(backoff, backoff)),
                Optional.of(FailurePolicy.deadLetter(DEAD).withBackoff(backoff, backoff)),
                Optional.of(FailurePolicy.deadLetter(DEAD).withAttempts(1).withTimeToLive(Duration.ofSeconds(1))));
    }

    private void open(Group group, ConsumerConfig config, Habits habits) {
        ConsumerConfig quick = config.withStart(group.start().get())
                .withCommitInterval(Duration.ofMillis(20))
                .withSessionTimeout(Duration.ofSeconds(1));
        group.applications()
                .add(new Application(cluster.clientConfig(), group.name(), topics(), quick, habits, group.ledger()));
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
        for (TopicPartition partition : List.copyOf(ends.keySet())) {
            if (random.nextInt(3) > 0) {
                // The value tells the dead letters of a deleted topic from those of its successor.
                long groupId = operator.admin()
                        .describeTopic(partition.topic())
                        .partitions()
                        .get(partition.partition())
                        .groupId();
                byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(groupId).array();
                List<LogRecord> records = random.ints(1 + random.nextInt(12), 0, 4)
                        .mapToObj(key -> LogRecord.of(new byte[] {(byte) key}, value))
                        .toList();
                try (PartitionWriter writer =
                        operator.writer(partition.topic(), partition.partition(), ProducerConfig.DEFAULT)) {
                    writer.append(records).join();
                }
                ends.merge(partition, (long) records.size(), Long::sum);
            }
        }
        story.add("records are appended: " + ends);
    }

    private void create(String topic) {
        story.add(topic + " is created");
        note(
                topic,
                operator.admin()
                        .createTopic(topic, 1 + random.nextInt(2), 0)
                        .partitions()
                        .size());
    }

    private void grow(String topic) {
        int partitions = operator.admin().describeTopic(topic).partitions().size() + 1;
        if (partitions <= MAX_PARTITIONS) {
            story.add(topic + " grows to " + partitions + " partitions");
            operator.admin().alterTopic(topic, partitions, TopicOptions.NONE);
            note(topic, partitions);
            append();
        }
    }

    private void note(String topic, int partitions) {
        for (int number = 0; number < partitions; number++) {
            ends.putIfAbsent(new TopicPartition(topic, number), 0L);
        }
    }

    private void deleteOrCreate() {
        if (topics().contains(PASSING)) {
            story.add(PASSING + " is deleted");
            operator.admin().deleteTopic(PASSING);
            ends.keySet().removeIf(partition -> partition.topic().equals(PASSING));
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
        readDeadLetters();
        group.ledger().check(positions, ends::get);
        return positions;
    }

    private void readDeadLetters() {
        ReaderConfig unread = ReaderConfig.fromStart().withPosition(Position.offset(deadLettersRead));
        try (Reader reader = operator.reader(DEAD, 0, unread)) {
            while (!reader.isFinished()) {
                for (ReceivedRecord record : reader.poll(Duration.ofSeconds(1))) {
                    DeadLetter letter = DeadLetter.from(record).orElseThrow();
                    long groupId = ByteBuffer.wrap(record.value()).getLong();
                    groups.forEach(group -> group.ledger().onDeadLetter(letter, groupId));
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
