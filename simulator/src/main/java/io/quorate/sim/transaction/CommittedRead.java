/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.transaction;

import io.quorate.node.api.Freshness;
import io.quorate.node.api.Marks;
import io.quorate.node.api.ReadConsistency;
import io.quorate.node.api.ReadSession;
import io.quorate.node.api.ReadSink;
import io.quorate.node.api.ReadSpec;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Slice;
import io.quorate.node.api.TopicPartition;
import io.quorate.node.door.access.Actions;
import io.quorate.raft.Prng;
import io.quorate.sim.check.GroupOracle;
import io.quorate.sim.check.ReadChecker;
import io.quorate.sim.check.TransactionOracle;
import io.quorate.sim.coverage.RareState;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.workload.ClientPort;
import io.quorate.sim.workload.Clients;
import io.quorate.wire.session.SessionToken;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** One committed read on a random node. Its callbacks run on that node's loop. */
final class CommittedRead implements ReadSink {
    private static final int CHUNK_BYTES_MAX = 4_000;

    private final TopicPartition partition;
    private final Shared shared;
    private final Clients clients;
    private final ClientPort port;
    private final GroupOracle oracle;
    private final TransactionOracle outcomes;
    private final ReadChecker checker;
    private final long chunkBytes;

    /** A read that ends must have come this far. */
    private long leastOffset;

    private @Nullable ReadSession session;
    private @Nullable LongConsumer then;

    CommittedRead(TopicPartition partition, long from, Shared shared, Prng prng) {
        this.partition = partition;
        this.shared = shared;
        this.clients = shared.clients();
        this.port = clients.connect(0, prng);
        this.oracle = clients.checker().oracle(partition.groupId());
        this.outcomes = oracle.transactions().orElseThrow();
        this.checker =
                new ReadChecker(oracle, "a committed reader at " + port.node().id(), from, true);
        this.chunkBytes = 1L + prng.nextInt(CHUNK_BYTES_MAX);
    }

    /** Reads with a session that has written up to this offset. */
    void startSession(long written) {
        leastOffset = Math.min(written, oracle.stableOffset());
        SessionToken token = SessionToken.of(port.node().clusterId(), partition.groupId(), 0, written);
        open(Freshness.session(token), false, position -> {});
    }

    /** @param onEnd gets the position of the next read */
    void start(ReadConsistency consistency, boolean follows, LongConsumer onEnd) {
        leastOffset = consistency.isLinearizable() ? oracle.stableOffset() : 0;
        open(Freshness.of(consistency), follows, onEnd);
    }

    private void open(Freshness freshness, boolean follows, LongConsumer onEnd) {
        then = onEnd;
        ReadSpec spec = new ReadSpec(
                new ReadSpec.From.Offset(checker.position()),
                OptionalLong.empty(),
                0,
                follows,
                freshness.withCommitted(true));
        port.open(
                Actions.read(partition.topic()),
                api -> {
                    if (then != null) {
                        api.read(partition, spec, this).ifOkOrElse(opened -> session = opened, this::onRefused);
                    }
                },
                this::onRefused);
        clients.timeout(this::leave);
    }

    private void leave() {
        LongConsumer told = then;
        if (told != null) {
            then = null;
            port.hangUp(() -> Optional.ofNullable(session).ifPresent(ReadSession::cancel));
            told.accept(checker.position());
        }
    }

    @Override
    public long maxChunkBytes() {
        return chunkBytes;
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void onSlice(Slice slice) {
        long from = checker.position();
        clients.verdict().judge(() -> checker.onSlice(slice));
        long skipped = outcomes.skipAborted(from);
        if (skipped > from) {
            clients.sightings()
                    .met(
                            outcomes.isPaged(skipped)
                                    ? RareState.PAGED_RECORDS_SKIPPED
                                    : RareState.ABORTED_RECORDS_SKIPPED);
        }
    }

    @Override
    public void onCaughtUp(Marks marks) {
        checkEnd(marks);
    }

    @Override
    public void onEnd(Marks marks) {
        checkEnd(marks);
        leave();
    }

    private void checkEnd(Marks marks) {
        clients.verdict()
                .require(
                        checker.position() >= leastOffset,
                        Invariant.ALL_COMMITTED_IS_READ,
                        () -> "a read of " + partition + " at " + port.node().id() + " must reach offset " + leastOffset
                                + ", and ends at " + checker.position() + " with " + marks);
    }

    @Override
    public void onRefused(Refusal refusal) {
        shared.requireValid("a committed read of " + partition, refusal);
        if (refusal.reason() == Reason.TRIMMED) {
            long lowWatermark = Long.parseLong(refusal.metadata().get("low_watermark"));
            clients.verdict().judge(() -> checker.onTrimmed(lowWatermark));
        }
        leave();
    }
}
