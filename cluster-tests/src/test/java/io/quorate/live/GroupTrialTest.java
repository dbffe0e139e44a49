/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.live;

import static io.quorate.live.TrialMember.GROUP;
import static io.quorate.live.TrialMember.TOPIC;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.QuorateClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Eight members as processes share twelve partitions that are being written. Every few seconds one of them is killed,
 * stopped with SIGSTOP, or restarted. The command is in docs/internals/testing.md.
 */
@DisplayName("A group whose members are killed, paused and restarted")
@EnabledIfSystemProperty(
        named = "trial.seconds",
        matches = "\\d+",
        disabledReason = "takes long; -Dtrial.seconds=600 runs it")
class GroupTrialTest {
    private static final int MEMBERS = 8;
    private static final int PARTITIONS = 12;
    private static final int RATE_PER_PARTITION = Integer.getInteger("trial.rate", 100);
    private static final int SECONDS_PER_FAULT = Integer.getInteger("trial.period", 3);
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private enum Fault {
        KILL,
        PAUSE,
        RESTART
    }

    private record Member(Path journal, QuorateProcess process, List<TrialHistory.Outage> outages) {}

    private record Pause(Member member, long fromNanos, int untilSecond) {}

    private final Random random = new Random(Long.getLong("trial.seed", 1));
    private final List<Member> all = new ArrayList<>();
    private final List<Member> running = new ArrayList<>();
    private final List<Pause> pauses = new ArrayList<>();
    private final List<NumberedLoad> loads = new ArrayList<>();
    private final Map<Fault, Integer> faults = new TreeMap<>();

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @DisplayName("processes every record, repeats only those between a commit and a fault, and never has two owners")
    void trial() throws Exception {
        List<Long> ends = new ArrayList<>();
        try (LiveCluster cluster = LiveCluster.start(directory, 3);
                QuorateClient client = cluster.connect(LIMIT)) {
            try {
                begin(cluster, client);
                strikeForAWhile(cluster);
                for (NumberedLoad load : loads) {
                    ends.add(load.finish());
                }
                Await.until(
                        "the group has committed everything",
                        LIMIT,
                        () -> client.groups().describe(GROUP).lag().equals(OptionalLong.of(0)));
                running.forEach(GroupTrialTest::checkAlive);
            } finally {
                all.forEach(member -> member.process().kill());
                loads.forEach(NumberedLoad::close);
            }
        }
        TrialHistory history = new TrialHistory();
        for (Member member : all) {
            history.add(member.journal().toString(), member.outages(), Files.readString(member.journal()));
        }
        System.out.println(faults + ": " + history.check(ends) + "; none skipped, never two owners");
    }

    private void begin(LiveCluster cluster, QuorateClient client) throws IOException {
        client.admin().createTopic(TOPIC, PARTITIONS, 3);
        for (int i = 0; i < MEMBERS; i++) {
            startMember(cluster);
        }
        Await.until(
                "all have joined",
                LIMIT,
                () -> client.groups().describe(GROUP).members().size() == MEMBERS);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            loads.add(new NumberedLoad(client, TOPIC, partition, RATE_PER_PARTITION));
        }
    }

    private void startMember(LiveCluster cluster) throws IOException {
        Path journal = Files.createFile(directory.resolve("member-" + all.size() + ".journal"));
        Path log = directory.resolve("member-" + all.size() + ".log");
        List<String> java = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx96m",
                "-cp",
                System.getProperty("java.class.path"),
                TrialMember.class.getName());
        QuorateProcess process = QuorateProcess.start(
                java, Map.of(), log, log, String.join(",", cluster.bootstrap()), journal.toString());
        Member member = new Member(journal, process, new ArrayList<>());
        all.add(member);
        running.add(member);
    }

    private void strikeForAWhile(LiveCluster cluster) throws IOException {
        Pace seconds = new Pace(1);
        for (int second = 1; second <= Integer.getInteger("trial.seconds"); second++) {
            seconds.await(second);
            endPauses(second);
            if (second % SECONDS_PER_FAULT == 0) {
                strike(cluster, second);
            }
        }
        endPauses(Integer.MAX_VALUE);
    }

    private void strike(LiveCluster cluster, int second) throws IOException {
        Member victim = running.remove(random.nextInt(running.size()));
        checkAlive(victim);
        Fault fault = Fault.values()[random.nextInt(Fault.values().length)];
        faults.merge(fault, 1, Integer::sum);
        switch (fault) {
            case KILL -> {
                victim.outages().add(new TrialHistory.Outage(System.nanoTime(), Long.MAX_VALUE));
                victim.process().kill();
                startMember(cluster);
            }
            case PAUSE -> {
                // Some pauses are shorter than the session, and some are longer.
                int length = 1 + random.nextInt(2 * (int) TrialMember.SESSION.toSeconds());
                pauses.add(new Pause(victim, System.nanoTime(), second + length));
                victim.process().pause();
            }
            case RESTART -> {
                victim.process().terminate();
                startMember(cluster);
            }
        }
    }

    private void endPauses(int second) {
        for (Pause pause : List.copyOf(pauses)) {
            if (pause.untilSecond() <= second) {
                pauses.remove(pause);
                pause.member().process().resume();
                pause.member().outages().add(new TrialHistory.Outage(pause.fromNanos(), System.nanoTime()));
                running.add(pause.member());
            }
        }
    }

    private static void checkAlive(Member member) {
        assertTrue(member.process().isAlive(), () -> "the member of " + member.journal() + " has ended by itself");
    }
}
