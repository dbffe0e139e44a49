/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.table;

import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.raft.Prng;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.machine.SimulatedNode;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.workload.Ageing;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.SimulatedPartition;
import io.quorate.sim.workload.TrueTime;
import io.quorate.sim.workload.Workload;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Compacts the first topic of a run, with tiny segments and lags, and adds the clients that only such a topic has. */
public final class CompactedTopic implements Workload.FirstTopic {
    /** A lag that outlasts the run. */
    private static final long HOUR_MILLIS = 3_600_000;

    private static final int HEAD_START_MILLIS_MAX = 4_000;

    private final List<SimulatedNode> nodes;
    private final Clients clients;
    private final TrueTime trueTime;
    private final Prng prng;
    private final int keys;
    private final long minLagMillis;
    private final long maxLagMillis;
    private final long deleteRetentionMillis;
    private final TopicSettings settings;
    private final CompactionSwitch setting;

    /** By group id. */
    private final Map<Long, BaseDisks> disks = new TreeMap<>();

    private boolean finished;
    private boolean hasDroppedLag;

    /** @param beforeOff runs before compaction is switched off */
    public CompactedTopic(
            List<SimulatedNode> nodes, Clients clients, TrueTime trueTime, Prng prng, Runnable beforeOff) {
        this.nodes = nodes;
        this.clients = clients;
        this.trueTime = trueTime;
        this.prng = prng;
        keys = pick(3, 12, 12, 60, 500);
        minLagMillis = prng.nextInt(12) == 0 ? HOUR_MILLIS : pick(0, 0, 0, 300);
        maxLagMillis = Math.max(minLagMillis, prng.nextInt(3) == 0 ? pick(500L, 1_500L) : Long.MAX_VALUE);
        deleteRetentionMillis = pick(0L, 0L, 100L, 100L, 500L, HOUR_MILLIS);
        // While compaction is off, tiering makes packs without an index of keys.
        boolean beginsOn = prng.nextInt(5) > (nodes.get(0).bucket().isPresent() ? 2 : 0);
        boolean switches = !beginsOn || prng.nextInt(4) == 0;
        setting = new CompactionSwitch(beginsOn, switches, clients, prng.split(), beforeOff);
        settings = clients.topicSettings()
                .with(TopicSetting.CLEANUP_POLICY, pick("compact", "compact", "compact,delete"))
                .with(TopicSetting.COMPACTION, beginsOn ? "on" : "off")
                .with(TopicSetting.SEGMENT_BYTES, pick(1L << 10, 8L << 10, 1L << 30))
                .with(TopicSetting.SEGMENT_MS, pick(200L, 200L, 1_000L, 1_000L, HOUR_MILLIS))
                .with(TopicSetting.MIN_COMPACTION_LAG_MS, minLagMillis)
                .with(TopicSetting.MAX_COMPACTION_LAG_MS, maxLagMillis)
                .with(TopicSetting.DELETE_RETENTION_MS, deleteRetentionMillis)
                .with(TopicSetting.MIN_CLEANABLE_DIRTY_RATIO, pick(0.0, 0.1, 0.5, 0.95));
        clients.sightings().drew(Trait.COMPACTION_SWITCHED, switches);
        clients.sightings().drew(Trait.LASTING_TOMBSTONES, deleteRetentionMillis == HOUR_MILLIS);
        clients.sightings().drew(Trait.EAGER_COMPACTION, beginsOn && minLagMillis == 0 && maxLagMillis < 1_000);
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[prng.nextInt(choices.length)];
    }

    @Override
    public TopicSettings settings() {
        return settings;
    }

    @Override
    public void onCreated(SimulatedPartition partition) {
        GroupOracle oracle = clients.checker().oracle(partition.groupId());
        oracle.expectCompaction(keys);
        oracle.bases().expectLags(() -> outlastsTheRun(minLagMillis), () -> outlastsTheRun(deleteRetentionMillis));
        setting.add(partition);
        for (boolean sleeps : List.of(false, false, true)) {
            new TableReader(partition, sleeps, clients, prng.split(), () -> finished).start();
        }
        new ValueReader(partition, clients, prng.split(), () -> finished).start();
        disks.put(partition.groupId(), new BaseDisks(partition, oracle, nodes, clients, prng.split()));
    }

    /** A replica that has just got its base may be behind it, and may trim its log next. */
    public void onBase(int node, long groupId) {
        Optional.ofNullable(disks.get(groupId)).ifPresent(files -> files.onBase(nodes.get(node - 1)));
    }

    /** The topic can be created only once all nodes have been up. */
    public boolean wantsHeadStart() {
        return disks.isEmpty() && clients.time().nowMillis() < HEAD_START_MILLIS_MAX;
    }

    private boolean outlastsTheRun(long lagMillis) {
        return lagMillis >= HOUR_MILLIS && trueTime.areMostClocksRight();
    }

    @Override
    public void start() {
        // The clients start with their partition.
    }

    @Override
    public void finish() {
        finished = true;
        setting.finish();
    }

    /** A record that got its time from a wrong clock may stay young for a year, and so may its segment. */
    private boolean growsOld(long groupId, Ageing ageing) {
        return ageing.areClocksRight()
                || ageing.reaches(clients.checker().oracle(groupId).committed().stream()
                        .mapToLong(LogEntry::timestampMillis)
                        .reduce(0, Math::max));
    }

    @Override
    public void checkAgain() {
        disks.values().forEach(BaseDisks::checkAgain);
    }

    @Override
    public List<String> unfinished() {
        Ageing ageing = Ageing.of(nodes);
        // A wrong clock may keep the records young that the leader must pack again.
        if (!hasDroppedLag
                && minLagMillis > 0
                && !outlastsTheRun(minLagMillis)
                && disks.entrySet().stream()
                        .anyMatch(files -> !growsOld(files.getKey(), ageing)
                                && files.getValue().hasLostNewestBase())) {
            hasDroppedLag = true;
            setting.dropLag();
        }
        if (!setting.isOnForGood()) {
            return List.of("compaction is not switched on");
        }
        return disks.entrySet().stream()
                .flatMap(
                        files -> files
                                .getValue()
                                .whyUnsettled(maxLagMillis < HOUR_MILLIS && growsOld(files.getKey(), ageing))
                                .stream())
                .toList();
    }
}
