/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.replication.partition;

import io.quorate.node.api.RecordSearch;
import io.quorate.node.api.RecordSearch.Match;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.api.Result;
import io.quorate.node.replication.replica.Replica;
import io.quorate.node.replication.timestamps.TimestampIndex;
import io.quorate.node.replication.timestamps.TimestampIndex.Span;
import io.quorate.node.replication.timestamps.TimestampScan;
import io.quorate.wire.CodecUnavailableException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds records of a partition by their timestamps. The files have no index of these, so the
 * first search reads the log up to its match, and notes what it has seen in a {@link TimestampIndex}.
 *
 * <p>The searches take turns, one chunk at a time, so they share that work. Event loop only; the read thread scans.
 */
final class RecordLookup {
    private static final int MAX_SEARCHES = 1_024;
    private static final long RETRY_MILLIS = 1_000;

    private final PartitionLog log;
    private final Replica replica;
    private final Runnable step = this::step;
    private final TimestampIndex index = new TimestampIndex();

    /** The first one is next, or is being scanned for. */
    private final Deque<Search> searches = new ArrayDeque<>();

    private boolean scanning;

    private static final class Search {
        final RecordSearch asked;
        final Consumer<Result<Optional<Match>>> answer;
        long lowWatermark;
        long nextOffset;
        long endOffset;

        /** Records with a lower timestamp cannot be the answer. */
        long wantedMillis;

        Optional<Match> best = Optional.empty();

        Search(RecordSearch asked, Consumer<Result<Optional<Match>>> answer) {
            this.asked = asked;
            this.answer = answer;
        }
    }

    RecordLookup(PartitionReplica partition) {
        this.log = partition.log();
        this.replica = partition.replica();
    }

    /** Searches the records that can be read now. */
    void find(RecordSearch asked, Consumer<Result<Optional<Match>>> answer) {
        if (searches.size() == MAX_SEARCHES) {
            String full = replica.name().label() + " has " + MAX_SEARCHES
                    + " searches by time under way, which is its limit; ask again later";
            answer.accept(
                    new Result.Refused<>(Refusal.of(Reason.OVERLOADED, full).retryAfter(RETRY_MILLIS)));
            return;
        }
        Search search = new Search(asked, answer);
        begin(search);
        searches.add(search);
        step();
    }

    /** Refuses the searches under way. The index stays valid. */
    void refuseAll(Refusal refusal) {
        log.forget(step);
        List<Search> refused = List.copyOf(searches);
        searches.clear();
        refused.forEach(search -> search.answer.accept(new Result.Refused<>(refusal)));
    }

    private void begin(Search search) {
        search.lowWatermark = log.startOffset();
        search.nextOffset = search.lowWatermark;
        search.endOffset = log.endOffset();
        search.best = Optional.empty();
        index.trim(search.lowWatermark);
        long known = index.maxKeptMillis(search.lowWatermark, search.asked.byAppendTime());
        search.wantedMillis = Math.max(0, search.asked.sinceMillis().orElse(known));
    }

    private void step() {
        while (!scanning && !searches.isEmpty()) {
            Search search = searches.getFirst();
            if (search.lowWatermark != log.startOffset()) {
                // A trim may have taken the best record so far.
                begin(search);
            }
            search.nextOffset = index.skip(search.nextOffset, search.wantedMillis, search.asked.byAppendTime());
            if (search.nextOffset >= search.endOffset
                    || (search.best.isPresent() && search.asked.sinceMillis().isPresent())) {
                searches.removeFirst().answer.accept(new Result.Ok<>(search.best));
            } else if (replica.isBeingReplaced()) {
                refuseAll(PartitionRefusals.catchingUp(replica.name()));
            } else if (!scan(search)) {
                return;
            }
        }
    }

    private boolean scan(Search search) {
        long from = search.nextOffset;
        TimestampScan scan = new TimestampScan(search.asked, search.wantedMillis, search.lowWatermark);
        scanning = log.scan(from, step, chunk -> scanUnlessCodecIsMissing(scan, from, chunk), scanned -> {
            scanning = false;
            scanned.ifOkOrElse(span -> onScanned(search, span, scan.match()), this::refuseAll);
            step();
        });
        return scanning;
    }

    /** Runs on the read thread, where an exception would fail the replica. */
    private static Result<Span> scanUnlessCodecIsMissing(TimestampScan scan, long from, PartitionLog.Chunk chunk) {
        try {
            return new Result.Ok<>(scan.scan(chunk.batches(), from, chunk.next().offset()));
        } catch (CodecUnavailableException missing) {
            return new Result.Refused<>(Refusal.of(
                    Reason.REPLICA_FAILED,
                    "this node cannot decompress a batch to search it: " + missing.getMessage()));
        }
    }

    private void onScanned(Search search, Span span, Optional<Match> match) {
        index.add(span);
        search.nextOffset = span.nextOffset();
        match.ifPresent(found -> {
            search.best = match;
            search.wantedMillis = found.timestampMillis() + 1;
            if (found.timestampMillis() == Long.MAX_VALUE) {
                search.endOffset = 0;
            }
        });
        if (searches.remove(search)) {
            searches.addLast(search);
        }
    }
}
