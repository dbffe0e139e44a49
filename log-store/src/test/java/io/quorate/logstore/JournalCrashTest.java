/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedCrash;
import io.quorate.logstore.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cuts the power in every disk operation of a story, and again during the recovery. */
@Tag("tables")
@DisplayName("After a crash at any moment, logs with a journal have all forced votes and entries, and no cut ones:")
class JournalCrashTest {
    private static final List<CrashPolicy> POLICIES =
            List.of(CrashPolicy.LOSE_ALL, CrashPolicy.TEAR_512, CrashPolicy.TEAR_4096, CrashPolicy.LOSE_NAMES);

    /** Group 1 has entries 1 to 6 in its segment and 7 to 12 in the journal. Groups 2 and 3 have no files. */
    private static void begin(JournaledLogs logs) {
        logs.vote(1);
        logs.append(1, 6, 300);
        logs.force();
        logs.journal.start();
        for (int group = 1; group <= 3; group++) {
            logs.vote(group);
            logs.append(group, group == 3 ? 1 : 6, 900);
        }
        logs.force();
    }

    private static void crashEverywhere(Consumer<JournaledLogs> story) {
        crashEverywhere(JournaledLogs.SMALL, JournalCrashTest::begin, story);
    }

    private static void crashEverywhere(
            LogStoreConfig config, Consumer<JournaledLogs> before, Consumer<JournaledLogs> story) {
        for (int variant = 0; variant <= POLICIES.size(); variant++) {
            boolean isFinished = false;
            for (int operation = 1; !isFinished; operation++) {
                JournaledLogs logs = new JournaledLogs(new SimulatedDisk(3L * operation + variant), config);
                before.accept(logs);
                if (variant < POLICIES.size()) {
                    logs.disk.setCrashPolicy(POLICIES.get(variant));
                    logs.disk.crashAfter(operation);
                } else {
                    killAfter(logs.disk, operation);
                }
                isFinished = survives(() -> story.accept(logs));
                logs.disk.beforeEachChange(() -> {});
                try {
                    recover(logs, 1 + (operation + 5 * variant) % 24);
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("variant " + variant + ", operation " + operation + ": " + e, e);
                }
            }
        }
    }

    /** Ends only the process. Its unforced bytes stay at risk during the next start. */
    private static void killAfter(SimulatedDisk disk, int operations) {
        long last = disk.operations() + operations;
        disk.beforeEachChange(() -> {
            if (disk.operations() >= last) {
                disk.reopen();
            }
        });
    }

    private static void recover(JournaledLogs logs, int operationOfSecondCrash) {
        SimulatedDisk next = logs.disk.reopen();
        next.crashAfter(operationOfSecondCrash);
        if (survives(() -> {
            logs.startOn(next);
            logs.assertRecovered();
        })) {
            next.crash();
        }
        logs.startOn(next.reopen());
        logs.assertRecovered();
        logs.vote(1);
        logs.append(1, 2, 100);
        logs.force();
        logs.losePower();
        logs.assertRecovered();
    }

    private static boolean survives(Runnable steps) {
        try {
            steps.run();
            return true;
        } catch (SimulatedCrash crash) {
            return false;
        }
    }

    @Test
    @DisplayName("while a directory without a journal gets one")
    void start() {
        crashEverywhere(JournaledLogs.SMALL, logs -> {}, JournalCrashTest::begin);
    }

    @Test
    @DisplayName("while entries are settled or carried, segments roll, and the journal's files are used again")
    void laps() {
        crashEverywhere(logs -> {
            for (int round = 0; round < 8; round++) {
                logs.append(1, 3, 1_000);
                logs.vote(2);
                logs.append(2, 1, 200);
                logs.runBackground();
                logs.force();
            }
            logs.journal.renew();
            logs.stop();
        });
    }

    @Test
    @DisplayName("while several logs are written before any of them is forced")
    void bunch() {
        Consumer<JournaledLogs> fill = logs -> {
            begin(logs);
            logs.store(2).settle();
            logs.store(3).settle();
            for (int round = 0; round < 3; round++) {
                logs.append(2, 4, 900);
                logs.append(3, 4, 900);
                logs.force();
            }
        };
        crashEverywhere(JournaledLogs.SMALL, fill, logs -> {
            logs.runBackground();
            long operations = logs.disk.operations();
            logs.store(2).settle();
            logs.store(3).settle();
            assertEquals(operations, logs.disk.operations(), "the background has settled both");
        });
    }

    @Test
    @DisplayName("when a killed process has left new files unforced, and the next one writes to them")
    void unforcedFiles() {
        boolean isFinished = false;
        for (int operation = 1; !isFinished; operation++) {
            JournaledLogs logs = new JournaledLogs(new SimulatedDisk(0), JournaledLogs.SMALL);
            begin(logs);
            killAfter(logs.disk, operation);
            isFinished = survives(logs.store(2)::settle);
            logs.disk.beforeEachChange(() -> {});

            logs.startOn(logs.disk.reopen());
            logs.store(2).append(logs.next(2, 1, 100));
            logs.force();

            logs.losePower();
            logs.assertRecovered();
        }
    }

    @Test
    @DisplayName("when a killed process has left a checkpoint unforced, and the next one overwrites the other file")
    void unforcedCheckpoint() {
        for (int seed = 0; seed < 6; seed++) {
            for (int killedAt = 1; killedAt <= 6; killedAt++) {
                for (int crashedAt = 1; crashedAt <= 4; crashedAt++) {
                    JournaledLogs logs = new JournaledLogs(new SimulatedDisk(seed), JournaledLogs.SMALL);
                    begin(logs);
                    killAfter(logs.disk, killedAt);
                    survives(logs.journal::renew);
                    logs.disk.beforeEachChange(() -> {});
                    logs.disk.setCrashPolicy(CrashPolicy.TEAR_512);

                    recover(logs, crashedAt);
                }
            }
        }
    }

    @Test
    @DisplayName("while the journal grows for a round of several stripes")
    void growth() {
        crashEverywhere(new LogStoreConfig(1 << 20, 0, 256), JournalCrashTest::begin, logs -> {
            logs.append(2, 40, 12_000);
            logs.force();
            assertEquals(512 << 10, logs.disk.contents(JournaledLogs.FILES.get(0)).length);
        });
    }

    @ParameterizedTest(name = "from index {0}")
    @ValueSource(ints = {4, 7, 10})
    @DisplayName("while a log is cut, and new entries go straight to its segment")
    void cut(int fromIndex) {
        crashEverywhere(logs -> {
            logs.cut(1, fromIndex);
            logs.store(1).append(logs.next(1, 1, 200));
            logs.force();
            logs.append(1, 3, 200);
            logs.force();
            logs.cut(1, fromIndex + 2);
            logs.force();
        });
    }

    @ParameterizedTest(name = "of index {0}")
    @ValueSource(ints = {4, 9, 20})
    @DisplayName("while a snapshot replaces a log")
    void replacement(int index) {
        crashEverywhere(logs -> {
            logs.vote(1);
            logs.keep(1, 2);
            logs.next(1, index - 2, 50);
            logs.store(1).resetTo(logs.snapshot(1, index));
            logs.append(1, 2, 200);
            logs.force();
        });
    }

    @Test
    @DisplayName("while young entries are covered by snapshots, sealed and trimmed")
    void trim() {
        crashEverywhere(logs -> {
            logs.store(1).sealActiveSegment();
            logs.store(1).saveSnapshot(logs.snapshot(1, 12));
            logs.append(1, 2, 200);
            logs.force();
            logs.store(1).saveSnapshot(logs.snapshot(1, 13));
            assertTrue(logs.store(1).trimPrefix(13));
        });
    }

    @Test
    @DisplayName("while a log is forgotten, and its group gets a new one")
    void newTenure() {
        crashEverywhere(logs -> {
            logs.forget(2);
            logs.vote(2);
            logs.append(2, 2, 50);
            logs.force();
        });
    }

    @Test
    @DisplayName("while the journal is dissolved")
    void dissolve() {
        crashEverywhere(logs -> {
            logs.startOn(logs.disk);
            logs.journal.dissolve(JournaledLogs.SMALL);
            assertEquals(
                    2,
                    ByteBuffer.wrap(logs.disk.contents(JournaledLogs.ROOT.resolve("IDENTITY")))
                            .getInt(8));
            assertFalse(logs.disk.exists(JournaledLogs.FILES.get(0)));
        });
    }
}
