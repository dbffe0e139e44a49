/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.logstore;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.logstore.io.OpenLogs;
import io.quorate.logstore.sim.CrashPolicy;
import io.quorate.logstore.sim.SimulatedDisk;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.HardState;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.NodeId;
import io.quorate.raft.log.Payload;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/** The logs of one node with their journal, and a model of the state that each of them may have after a crash. */
final class JournaledLogs {
    static final Path ROOT = Path.of("/data");
    static final List<Path> FILES = List.of(ROOT.resolve("journal/0"), ROOT.resolve("journal/1"));
    static final LogStoreConfig SMALL = new LogStoreConfig(16 << 10, 0, 256);

    /** A log with all entries that it ever kept, including those that a snapshot has replaced. */
    private record Model(HardState state, List<LogEntry> entries) {
        static final Model EMPTY = new Model(HardState.INITIAL, List.of());
    }

    private final LogStoreConfig config;
    private final Map<Integer, LogStore> stores = new TreeMap<>();
    private final Map<Integer, Model> forced = new TreeMap<>();
    private final Map<Integer, Model> written = new TreeMap<>();
    private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

    SimulatedDisk disk;
    Journal journal;

    /** Takes effect at the next start. */
    Executor settling = waiting::add;

    Executor background = Runnable::run;

    /** Limits the open files of the logs until the next start. */
    Optional<OpenLogs> openLogs = Optional.empty();

    /** The journal is off at first. */
    JournaledLogs(SimulatedDisk disk, LogStoreConfig config) {
        this.disk = disk;
        this.config = config;
        DataDirectory.open(disk, ROOT, "test-cluster", 1, 42).close();
        startOn(disk);
    }

    static JournaledLogs started(LogStoreConfig config) {
        JournaledLogs logs = new JournaledLogs(new SimulatedDisk(0), config);
        logs.journal.start();
        return logs;
    }

    void startOn(SimulatedDisk next) {
        disk = next;
        openLogs = Optional.empty();
        stores.clear();
        waiting.clear();
        DataDirectory.open(disk, ROOT, "test-cluster", 1, 42).close();
        journal = Journal.open(disk, ROOT, config, settling, WriteBuffer.of(disk, ROOT, config, 4096));
    }

    void losePower() {
        disk.setCrashPolicy(CrashPolicy.LOSE_ALL);
        disk.crash();
        startOn(disk.reopen());
    }

    void stop() {
        stores.values().forEach(LogStore::close);
        journal.close();
    }

    LogStore store(int group) {
        return stores.computeIfAbsent(
                group,
                id -> journal.openLog(
                        openLogs.map(OpenLogs::diskOfLog).orElse(disk),
                        new StoreIdentity("test-cluster", 1, id),
                        config,
                        background));
    }

    static Path firstSegment(int group) {
        return ROOT.resolve("groups/" + group + "/00000000000000000001.log");
    }

    private Model model(int group) {
        return written.getOrDefault(group, Model.EMPTY);
    }

    List<LogEntry> entries(int group) {
        return model(group).entries();
    }

    /** Votes in the next term. */
    void vote(int group) {
        HardState state = new HardState(model(group).state().term() + 1, Optional.of(new NodeId(2)));
        written.put(group, new Model(state, entries(group)));
        store(group).putHardState(state);
    }

    /** Adds entries to the model, and returns them. */
    List<LogEntry> next(int group, int count, int maxPayloadBytes) {
        List<LogEntry> all = new ArrayList<>(entries(group));
        LogEntry last = all.isEmpty() ? null : all.get(all.size() - 1);
        List<LogEntry> more = Logs.entries(
                last == null ? EntryId.NONE : last.id(),
                last == null ? 0 : last.nextOffset(),
                model(group).state().term(),
                count,
                maxPayloadBytes);
        all.addAll(more);
        written.put(group, new Model(model(group).state(), all));
        return more;
    }

    /** Appends through the journal if it takes the entries. */
    void append(int group, int count, int maxPayloadBytes) {
        List<LogEntry> more = next(group, count, maxPayloadBytes);
        if (!store(group).appendToJournal(more)) {
            store(group).append(more);
        }
    }

    /** Tells the model that only the entries up to this index stay. */
    void keep(int group, int lastIndex) {
        written.put(group, new Model(model(group).state(), entries(group).subList(0, lastIndex)));
    }

    /** Follows a new leader whose log differs from this index on. */
    void cut(int group, int fromIndex) {
        vote(group);
        keep(group, fromIndex - 1);
        store(group).truncateSuffix(fromIndex);
    }

    Snapshot snapshot(int group, int index) {
        LogEntry last = entries(group).get(index - 1);
        return new Snapshot(last.id(), last.nextOffset(), Payload.utf8("state"), Payload.EMPTY);
    }

    /** Removes a log that has no files. */
    void forget(int group) {
        stores.remove(group).close();
        written.put(group, Model.EMPTY);
        journal.forget(group);
        forced.put(group, Model.EMPTY);
    }

    void force() {
        stores.values().forEach(LogStore::force);
        forced.putAll(written);
    }

    void runBackground() {
        while (!waiting.isEmpty()) {
            waiting.poll().run();
        }
    }

    /** Checks that each log has its forced state, changed by a part of the later writes. The result counts as forced. */
    void assertRecovered() {
        for (int group : List.copyOf(written.keySet())) {
            LogStore store = store(group);
            Model before = forced.getOrDefault(group, Model.EMPTY);
            Model after = model(group);
            assertEquals(Optional.empty(), store.damage());
            HardState state = store.recovered().hardState();
            assertTrue(state.equals(before.state()) || state.equals(after.state()), () -> group + " has " + state);
            EntryId last = store.recovered().terms().last();
            int size = (int) last.index();
            assertTrue(last.term() <= state.term(), "an entry is ahead of the term");
            boolean isShort =
                    size < Math.min(before.entries().size(), after.entries().size())
                            && before.entries().get(size).equals(after.entries().get(size));
            assertFalse(isShort, () -> group + " ends at " + last);
            boolean isNew = size > 0
                    && size <= after.entries().size()
                    && after.entries().get(size - 1).id().equals(last);
            List<LogEntry> expected = (isNew ? after : before).entries().subList(0, size);
            assertEquals(
                    expected.subList((int) store.firstIndex() - 1, size),
                    store.read(store.firstIndex(), Long.MAX_VALUE, Integer.MAX_VALUE));
            written.put(group, new Model(state, expected));
            forced.put(group, model(group));
        }
    }
}
