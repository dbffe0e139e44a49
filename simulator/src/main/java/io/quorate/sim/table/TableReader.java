/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.table;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.NodeApi;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Slice;
import io.quorate.node.door.access.Actions;
import io.quorate.node.door.stream.MissedDeletes;
import io.quorate.raft.Prng;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.ReadChecker;
import io.quorate.sim.check.TableOracle;
import io.quorate.sim.check.TableOracle.Written;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import io.quorate.sim.workload.SimulatedPartition;
import io.quorate.sim.workload.SimulatedReader;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a table of the latest values, as an application does. It reads in small slices, pauses for longer than tombstones
 * stay, and changes between replicas. Whenever a read ends, the table must be that of the whole history.
 */
final class TableReader {
    private static final int SHORT_PAUSE_MILLIS_MAX = 60;
    private static final int LONG_PAUSE_MILLIS_MAX = 3_000;
    private static final int LONG_PAUSE_ONE_IN = 10;
    private static final int SLEEP_MILLIS = 400;
    private static final int ANEW_ONE_IN = 3;
    private static final int CHUNK_BYTES_MAX = 4_000;

    private final SimulatedPartition partition;
    private final GroupOracle oracle;
    private final Clients clients;
    private final Prng prng;
    private final boolean sleeps;
    private final BooleanSupplier finished;

    /** Null until a read from the start has begun. */
    private @Nullable Table table;

    private @Nullable Read current;

    private final class Table {
        private final SortedMap<String, Written> values = new TreeMap<>();
        private final MissedDeletes deletes = new MissedDeletes(OptionalLong.empty());
        private final long startOffset;
        private final ReadChecker checker;
        private long records;

        /** A replica with an older base may end a read below the records that have replaced some of this table. */
        private long highestFloor;

        Table(long startOffset) {
            this.startOffset = startOffset;
            this.checker = new ReadChecker(oracle, "a reader of the table", 0, true);
            if (startOffset > 0) {
                clients.verdict().judge(() -> checker.onTrimmed(startOffset));
            }
        }

        void add(Slice slice) {
            long from = checker.position();
            checker.onSlice(slice);
            highestFloor = Math.max(highestFloor, slice.marks().floor());
            slice.batches().stream()
                    .flatMap(batch -> TableOracle.recordsOf(batch).stream())
                    .filter(record -> record.offset() >= from && record.offset() < slice.nextOffset())
                    .forEach(this::fold);
        }

        private void fold(Written record) {
            records++;
            if (record.key() != null) {
                values.compute(record.key(), (key, before) -> record.isTombstone() ? null : record);
            }
        }

        void check() {
            SortedMap<String, Written> model = oracle.table().orElseThrow().tableOf(startOffset, checker.position());
            values.forEach((key, value) -> require(
                    model.containsKey(key),
                    Invariant.READER_IS_WARNED,
                    "a reader of %s has come to offset %d unwarned, and holds %s, which is deleted",
                    partition.name(),
                    checker.position(),
                    value));
            model.forEach((key, value) -> require(
                    value.equals(values.get(key)),
                    Invariant.TABLE_IS_WHOLE,
                    "a read of %s has ended at offset %d with %s in place of %s",
                    partition.name(),
                    checker.position(),
                    values.get(key),
                    value));
            if (records < checker.position() - startOffset) {
                clients.sightings().met(RareState.TABLE_READ_WITH_HOLES);
            }
        }
    }

    /** @param sleeps whether it pauses with its table until a tombstone that it has not read is gone, even past the faults */
    TableReader(SimulatedPartition partition, boolean sleeps, Clients clients, Prng prng, BooleanSupplier finished) {
        this.sleeps = sleeps;
        this.partition = partition;
        this.oracle = clients.checker().oracle(partition.groupId());
        this.clients = clients;
        this.prng = prng;
        this.finished = finished;
    }

    void start() {
        boolean isHolding = sleeps && table != null && !table.values.isEmpty();
        if (isHolding && table != null && oracle.bases().highestHorizon() <= table.checker.position()) {
            clients.after(SLEEP_MILLIS, "table-pause", this::start);
        } else if (isHolding || !finished.getAsBoolean()) {
            Read read = new Read(clients.connect(0, prng));
            current = read;
            read.port.open(Actions.read(partition.name().topic()), read::open, read::onRefused);
            read.awaitAnswer();
        }
    }

    private int pauseMillis() {
        return 1 + prng.nextInt(prng.nextInt(LONG_PAUSE_ONE_IN) == 0 ? LONG_PAUSE_MILLIS_MAX : SHORT_PAUSE_MILLIS_MAX);
    }

    /** One read that does not follow. Its callbacks run on the node's loop. */
    private final class Read implements ReadSink {
        private final ClientPort port;
        private final long chunkBytes = 1L + prng.nextInt(CHUNK_BYTES_MAX);
        private @Nullable ReadSession session;
        private boolean ready = true;
        private int slices;

        /** Of the bases that this read has got records from. */
        private long highestFloor;

        Read(ClientPort port) {
            this.port = port;
        }

        void open(NodeApi api) {
            if (current != this) {
                return;
            }
            ReadSpec.From from =
                    table == null ? new ReadSpec.From.Earliest() : new ReadSpec.From.Offset(table.checker.position());
            Freshness freshness = Freshness.of(SimulatedReader.drawConsistency(prng))
                    .withCommitted(oracle.transactions().isPresent());
            ReadSpec spec = new ReadSpec(from, OptionalLong.empty(), 0, false, freshness);
            api.read(partition.name(), spec, this).ifOkOrElse(opened -> session = opened, this::onRefused);
        }

        void awaitAnswer() {
            int before = slices;
            clients.timeout(() -> {
                if (slices == before) {
                    leave(false);
                }
            });
        }

        private void leave(boolean dropsTable) {
            if (current == this) {
                current = null;
                table = dropsTable ? null : table;
                port.hangUp(() -> {
                    if (session != null) {
                        session.cancel();
                    }
                });
                clients.after(
                        session == null ? 1 + prng.nextInt(SHORT_PAUSE_MILLIS_MAX) : pauseMillis(),
                        "table-pause",
                        TableReader.this::start);
            }
        }

        @Override
        public void onBegin(long startOffset) {
            if (current == this && table == null) {
                table = new Table(startOffset);
            }
        }

        @Override
        public long maxChunkBytes() {
            return chunkBytes;
        }

        @Override
        public boolean isReady() {
            return ready && current == this;
        }

        @Override
        public void onSlice(Slice slice) {
            Table filled = table;
            if (current != this || filled == null) {
                return;
            }
            if (filled.deletes.check(filled.checker.position(), slice.marks()).isPresent()) {
                clients.sightings().met(RareState.READER_MISSED_DELETES);
                leave(true);
                return;
            }
            clients.verdict().judge(() -> filled.add(slice));
            highestFloor = Math.max(highestFloor, slice.marks().floor());
            slices++;
            ready = prng.nextInt(2) == 0;
            if (ready) {
                awaitAnswer();
            } else {
                clients.after(pauseMillis(), "table-pause", this::goOn);
            }
        }

        private void goOn() {
            ready = true;
            awaitAnswer();
            port.send(door -> {
                if (session != null) {
                    session.resume();
                }
            });
        }

        @Override
        public void onCaughtUp(Marks marks) {
            // This read does not follow.
        }

        @Override
        public void onEnd(Marks marks) {
            Table filled = table;
            if (current == this
                    && filled != null
                    && (filled.highestFloor == highestFloor || filled.checker.position() >= filled.highestFloor)) {
                clients.verdict().judge(filled::check);
            }
            leave(prng.nextInt(ANEW_ONE_IN) == 0);
        }

        @Override
        public void onRefused(Refusal refusal) {
            leave(refusal.reason() == Refusal.Reason.TRIMMED);
        }
    }
}
