/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.machine;

import io.quorate.internal.v1.Entry;
import io.quorate.node.NodeRuntime;
import io.quorate.node.api.ArchiveTrouble;
import io.quorate.node.replication.base.Shelf;
import io.quorate.node.replication.bucket.ArchiveSetup;
import io.quorate.node.replication.bucket.Bucket;
import io.quorate.node.replication.bucket.BucketException;
import io.quorate.node.replication.bucket.BucketShelf;
import io.quorate.node.replication.group.ReplicaObserver;
import io.quorate.raft.Prng;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.coverage.Sightings;
import io.quorate.sim.scenario.Trait;
import io.quorate.sim.time.Timeline;
import io.quorate.sim.time.VirtualExecutor;
import io.quorate.sim.time.VirtualPool;
import io.quorate.sim.time.VirtualTime;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bucket of a run. Its calls are slow and fail. A put, copy or deletion that has failed takes effect at once, never, or
 * seconds later, when its node may be deposed or dead.
 */
public final class SimulatedBucket {
    /** Stands for all nodes. */
    public static final int ALL = 0;

    private static final List<ArchiveTrouble.Kind> FAILURES = List.of(
            ArchiveTrouble.Kind.ABSENT,
            ArchiveTrouble.Kind.SLOW,
            ArchiveTrouble.Kind.FULL,
            ArchiveTrouble.Kind.REFUSING);

    private static final int LONG_MILLIS_MAX = 2_500;
    private static final int LATE_MILLIS_MAX = 7_000;

    /** The longest delay and the longest pause of a process, and the second for which a node refuses an object. */
    private static final int TROUBLE_MILLIS = 7_000;

    /** Sees all that the nodes do with the bucket, and all that their replicas apply. */
    public interface Watcher {
        /** For a bucket without checkers. */
        Watcher NONE = new Watcher() {
            @Override
            public ReplicaObserver newObserver() {
                return ReplicaObserver.NONE;
            }

            @Override
            public void onAsked(int node, String key, boolean isWrite) {}

            @Override
            public void onPut(int node, String key, boolean isAnswered) {}

            @Override
            public void onDeleted(String key) {}

            @Override
            public void onMended(String key) {}
        };

        /** Returns the observer of a process that starts now. */
        ReplicaObserver newObserver();

        /** The node asks to write or to delete this object. */
        void onAsked(int node, String key, boolean isWrite);

        /** @param isAnswered false if the call has failed */
        void onPut(int node, String key, boolean isAnswered);

        void onDeleted(String key);

        /** A node has written a lost or damaged object again. */
        void onMended(String key);
    }

    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final VirtualTime time;
    private final Prng prng;
    private final Sightings sightings;
    private final Timeline timeline;
    private final Watcher watcher;
    private final int intervalMillis;

    private final int latencyMicrosMax;
    private final int longPermille;
    private final int failedPermille;

    /** By node: how each of its calls fails. */
    private final Map<Integer, ArchiveTrouble.Kind> outages = new TreeMap<>();

    /** The keys of the objects that are lost or damaged. */
    private final Set<String> spoilt = new TreeSet<>();

    private final Set<String> everSpoilt = new TreeSet<>();
    private Consumer<String> onFirstPut = key -> {};
    private ArchiveSetup.Joins joins = ArchiveSetup.Joins.DEFAULT;
    private int passMillis;
    private int keepMillis;
    private boolean isCalm = true;
    private long lastFailureMillis = -1;

    public SimulatedBucket(VirtualTime time, Prng prng, Sightings sightings, Timeline timeline, Watcher watcher) {
        this.time = time;
        this.prng = prng;
        this.sightings = sightings;
        this.timeline = timeline;
        this.watcher = watcher;
        intervalMillis = pick(250, 400, 700);
        keepMillis = pick(1_500, 1_500, 2_500, 4_000);
        latencyMicrosMax = pick(1_000, 10_000, 40_000);
        longPermille = pick(0, 5, 20);
        failedPermille = pick(0, 20, 100);
        passMillis = pick(20_000, 200_000, Integer.MAX_VALUE);
        sightings.drew(
                Trait.FAST_BUCKET,
                intervalMillis < 400 && latencyMicrosMax <= 10_000 && longPermille + failedPermille == 0);
    }

    private int pick(int... choices) {
        return choices[prng.nextInt(choices.length)];
    }

    public int keepMillis() {
        return keepMillis;
    }

    /** Nothing expires in this run. Call it before the first node starts. */
    public void keepAll() {
        keepMillis = Integer.MAX_VALUE;
    }

    /** Call it before the first node starts. */
    public void joinBy(ArchiveSetup.Joins limits) {
        joins = limits;
    }

    /** The bucket as checkers and the operator reach it: without faults, and unwatched. */
    public Bucket direct() {
        return new Client(ALL);
    }

    /** By key. */
    public NavigableMap<String, byte[]> objects() {
        return Collections.unmodifiableNavigableMap(objects);
    }

    /** The folder of this key, as {@link #direct} reaches it. */
    public BucketShelf shelfOf(String key) {
        String[] path = key.split("/");
        return new BucketShelf(direct(), HexFormat.fromHexDigitsToLong(path[0]), path[1]);
    }

    // ---- faults

    /** While the bucket is calm, its calls are quick, and fail only in an outage. */
    public void setCalm(boolean calm) {
        isCalm = calm;
    }

    /** Lets the nodes read the whole bucket in this time, and shows each new object to a fault. Call it before the first node starts. */
    public void expectRot(int millis, Consumer<String> onNewObject) {
        passMillis = millis;
        onFirstPut = onNewObject;
    }

    /** Loses an object, cuts it short, or flips one of its bits. */
    public void spoil(String key) {
        byte[] intact = Objects.requireNonNull(objects.remove(key));
        spoilt.add(key);
        everSpoilt.add(key);
        int fate = prng.nextInt(5);
        if (fate == 0) {
            objects.put(key, Arrays.copyOf(intact, prng.nextInt(intact.length) / 2_048 * 2_048));
        } else if (fate < 3) {
            byte[] damaged = intact.clone();
            damaged[prng.nextInt(damaged.length)] ^= 1;
            objects.put(key, damaged);
        }
        timeline.note(time.nowNanos(), ALL, "! the bucket " + (fate < 3 ? "damages " : "loses ") + key);
    }

    public boolean isSpoilt(String key) {
        return spoilt.contains(key);
    }

    public boolean wasSpoilt(String key) {
        return everSpoilt.contains(key);
    }

    /** The keys of all objects that were lost or damaged in this run. */
    public Set<String> everSpoilt() {
        return Collections.unmodifiableSet(everSpoilt);
    }

    /** Whether any object was lost or damaged in this run. */
    public boolean hasRotted() {
        return !everSpoilt.isEmpty();
    }

    /** @param groupFolder the start of its keys */
    public boolean hasRotted(String groupFolder) {
        return everSpoilt.stream().anyMatch(key -> key.startsWith(groupFolder));
    }

    public void beginOutage(int node) {
        ArchiveTrouble.Kind kind = FAILURES.get(prng.nextInt(FAILURES.size()));
        outages.put(node, kind);
        timeline.note(time.nowNanos(), node, "! the bucket is " + kind);
    }

    public void endOutages() {
        if (!outages.isEmpty()) {
            outages.clear();
            timeline.note(time.nowNanos(), ALL, "the bucket is back");
        }
    }

    /** Whether a call has failed so recently that its node may only now learn of it, or still remember it. */
    public boolean isInTrouble() {
        return lastFailureMillis >= Math.max(0, time.nowMillis() - TROUBLE_MILLIS);
    }

    // ---- processes

    ReplicaObserver newObserver() {
        return watcher.newObserver();
    }

    public int intervalMillis() {
        return intervalMillis;
    }

    /** Gives a process the archive, before it starts. */
    void connect(int node, NodeRuntime runtime, NodeThreads threads, Consumer<Throwable> onThrown) {
        runtime.archiveInto(new ArchiveSetup(
                new Client(node),
                pool(ArchiveSetup.UPLOAD_THREADS, node + "-upload", threads, onThrown),
                pool(ArchiveSetup.READ_THREADS, node + "-download", threads, onThrown),
                intervalMillis,
                keepMillis,
                new ArchiveSetup.Checks(passMillis, Integer.MAX_VALUE),
                joins));
    }

    private VirtualPool pool(int size, String label, NodeThreads threads, Consumer<Throwable> onThrown) {
        List<VirtualExecutor> pool = Stream.generate(() ->
                        new VirtualExecutor(time, threads.loop(), this::delayNanos, this::delayNanos, label, onThrown))
                .limit(size)
                .toList();
        threads.others().addAll(pool);
        return new VirtualPool(pool);
    }

    private long delayNanos() {
        return happens(longPermille)
                ? 1_000_000L * prng.nextInt(LONG_MILLIS_MAX)
                : 1_000L * prng.nextInt(latencyMicrosMax);
    }

    private boolean happens(int permille) {
        return !isCalm && prng.nextInt(1_000) < permille;
    }

    private final class Client implements Bucket {
        private final int node;

        Client(int node) {
            this.node = node;
        }

        private Optional<BucketException> drawFailure(String key, boolean takesRoom) {
            if (node == ALL) {
                return Optional.empty();
            }
            Optional<BucketException> failure = Optional.ofNullable(outages.getOrDefault(node, outages.get(ALL)))
                    .or(() -> happens(failedPermille)
                            ? Optional.of(FAILURES.get(prng.nextInt(FAILURES.size())))
                            : Optional.empty())
                    .filter(kind -> takesRoom || kind != ArchiveTrouble.Kind.FULL)
                    .map(kind -> new BucketException(kind, key, "the simulated bucket is " + kind, null));
            failure.ifPresent(any -> lastFailureMillis = time.nowMillis());
            return failure;
        }

        private void mayFail(String key, boolean takesRoom) {
            drawFailure(key, takesRoom).ifPresent(failure -> {
                throw failure;
            });
        }

        /** @param effect gets the key of each object, and whether the call succeeds */
        private void change(List<String> keys, boolean takesRoom, BiConsumer<String, Boolean> effect) {
            Optional<BucketException> failure = drawFailure(keys.get(0), takesRoom);
            for (String key : keys) {
                if (node != ALL) {
                    watcher.onAsked(node, key, takesRoom);
                }
                int fate = failure.isEmpty() ? 0 : prng.nextInt(3);
                if (fate == 0) {
                    effect.accept(key, failure.isEmpty());
                } else if (fate == 1 && !isCalm) {
                    time.schedule(1_000_000L * prng.nextInt(1 + prng.nextInt(LATE_MILLIS_MAX)), "late-call", () -> {
                        sightings.met(takesRoom ? RareState.OBJECT_WRITTEN_LATE : RareState.OBJECT_DELETED_LATE);
                        effect.accept(key, false);
                    });
                }
            }
            if (failure.isPresent()) {
                throw failure.get();
            }
        }

        private void store(String key, byte @Nullable [] content, boolean isAnswered) {
            if (content != null) {
                objects.put(key, content);
                timeline.note(time.nowNanos(), node, (isAnswered ? "puts " : "puts unanswered ") + key);
                if (spoilt.remove(key)) {
                    watcher.onMended(key);
                } else if (!wasSpoilt(key)) {
                    watcher.onPut(node, key, isAnswered);
                    onFirstPut.accept(key);
                }
            }
        }

        private byte[] find(String key) {
            byte[] object = objects.get(key);
            if (object == null) {
                throw new BucketException(ArchiveTrouble.Kind.MISSING, key, "is missing", null);
            }
            return object;
        }

        @Override
        public String url() {
            return "simulated://bucket";
        }

        @Override
        public Shelf.Upload put(String key) {
            ByteArrayOutputStream content = new ByteArrayOutputStream();
            return new Shelf.Upload() {
                @Override
                public void write(ByteBuffer bytes) {
                    byte[] copy = new byte[bytes.remaining()];
                    bytes.get(copy);
                    content.writeBytes(copy);
                }

                @Override
                public void commit() {
                    byte[] all = content.toByteArray();
                    change(List.of(key), true, (same, isAnswered) -> store(key, all, isAnswered));
                }

                @Override
                public void close() {
                    // Nothing shows before the commit.
                }
            };
        }

        @Override
        public byte[] get(String key, long position, int length) {
            mayFail(key, false);
            byte[] object = find(key);
            byte[] range = Arrays.copyOfRange(
                    object, (int) Math.min(object.length, position), (int) Math.min(object.length, position + length));
            if (node != ALL && range.length > 0 && happens(failedPermille / 10)) {
                lastFailureMillis = time.nowMillis();
                range[prng.nextInt(range.length)] ^= 1;
            }
            return range;
        }

        @Override
        public List<Entry> list(String folder, String after) {
            mayFail(folder, false);
            List<Entry> children = new ArrayList<>();
            for (Map.Entry<String, byte[]> next = objects.higherEntry(folder + after);
                    next != null && next.getKey().startsWith(folder); ) {
                String key = next.getKey();
                int slash = key.indexOf('/', folder.length());
                String name = key.substring(folder.length(), slash < 0 ? key.length() : slash + 1);
                if (name.compareTo(after) > 0) {
                    children.add(new Entry(name, slash < 0 ? next.getValue().length : 0));
                }
                next = objects.higherEntry(slash < 0 ? key : folder + name + Character.MAX_VALUE);
            }
            return children;
        }

        @Override
        public void copy(String fromKey, String toKey) {
            find(fromKey);
            change(List.of(toKey), true, (key, isAnswered) -> store(key, objects.get(fromKey), isAnswered));
        }

        @Override
        public void delete(List<String> keys) {
            change(keys, false, (key, isAnswered) -> {
                if (objects.remove(key) != null) {
                    timeline.note(time.nowNanos(), node, "deletes " + key);
                    watcher.onDeleted(key);
                }
            });
        }

        @Override
        public void close() {
            // The objects outlive the nodes.
        }
    }
}
