/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.archive;

import static io.quorate.sim.invariant.Violation.require;

import io.quorate.node.api.Breaks;
import io.quorate.raft.log.EntryId;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.raft.log.Payload;
import io.quorate.sim.invariant.Invariant;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** All that any replica of one group has applied, in all its histories. They form a tree, which forks at each break. */
final class AppliedEntries {
    /** @param millis the true time at which the first replica has applied it */
    record Applied(LogEntry entry, EntryId previous, long millis) {}

    /** An entry in one history. Its id alone does not tell that, because the substitute of a lost entry has a guessed term. */
    private static final class Link {
        final Applied applied;
        final @Nullable Link parent;

        Link(Applied applied, @Nullable Link parent) {
            this.applied = applied;
            this.parent = parent;
        }
    }

    private final long groupId;
    private final Map<EntryId, Link> entries = new HashMap<>();

    /** The first state that a replica has encoded after each entry, in the present life. */
    private final Map<EntryId, Payload> states = new HashMap<>();

    /** Those of all replicas and lives. */
    private final Set<Map.Entry<EntryId, Payload>> allStates = new HashSet<>();

    /** The lowest index for which a replica has applied a substitute. From there on, the states of replicas may differ. */
    private long lostIndex = Long.MAX_VALUE;

    /** The ends of snapshots that no replica has taken, such as the first one of a restored topic. */
    private final Set<EntryId> origins = new LinkedHashSet<>(List.of(EntryId.NONE));

    /** The entries of the present life, by time. */
    private final List<Applied> recent = new ArrayList<>();

    /** For a partition of a restored topic: the log of its source. */
    private Optional<TrueLog> inherited = Optional.empty();

    private long inheritedLowWatermark;

    AppliedEntries(long groupId) {
        this.groupId = groupId;
    }

    void onRestored(EntryId last) {
        if (!entries.containsKey(last)) {
            origins.add(last);
        }
    }

    void inherit(AppliedEntries source) {
        TrueLog log = source.present();
        inherited = Optional.of(log);
        inheritedLowWatermark = Math.max(log.lowWatermark(), source.lostLowWatermark(log));
    }

    /** The restore of a topic is no break for the transactions that follow it. */
    boolean hasBreak(TrueLog log) {
        return inherited.isPresent() ? log.hasBreakAfterOrigin() : log.hasBreak();
    }

    /** All records and markers from offset 0 on, without true indexes. Empty if those before the log's origin are not known. */
    Optional<TrueLog> withInherited(TrueLog log) {
        if (log.origin().index() == 0) {
            return Optional.of(log);
        }
        long endOffset =
                log.entries().isEmpty() ? Long.MAX_VALUE : log.entries().get(0).baseOffset();
        return inherited.map(source -> new TrueLog(
                EntryId.NONE,
                Stream.concat(
                                source.entries().stream().filter(entry -> entry.nextOffset() <= endOffset),
                                log.entries().stream())
                        .toList()));
    }

    void onApplied(Applied applied) {
        LogEntry entry = applied.entry();
        Link parent = entries.get(applied.previous());
        Link known = entries.get(entry.id());
        if (known == null) {
            recent.add(applied);
        } else if (known.parent != parent || !known.applied.entry().equals(entry)) {
            lostIndex = Math.min(lostIndex, entry.index());
        }
        if (known == null || known.parent != parent) {
            long millis = known == null ? applied.millis() : known.applied.millis();
            entries.put(entry.id(), new Link(new Applied(entry, applied.previous(), millis), parent));
        }
    }

    void onSnapshot(EntryId last, Payload state) {
        states.putIfAbsent(last, state);
        allStates.add(Map.entry(last, state));
    }

    void onNewLife() {
        recent.clear();
        // A restore edits the snapshot of the registry.
        states.clear();
    }

    long millisOf(LogEntry entry) {
        return Objects.requireNonNull(entries.get(entry.id())).applied.millis();
    }

    boolean isStateAfter(EntryId last, Payload state) {
        return states.getOrDefault(last, state).equals(state)
                || (last.index() >= lostIndex && allStates.contains(Map.entry(last, state)));
    }

    /** The highest trim that is inherited, or that a break has given up. A replica may be trimmed without that entry. */
    long lostLowWatermark(TrueLog log) {
        long term = log.entries().isEmpty() ? 0 : log.at(log.lastIndex()).term();
        List<LogEntry> lost = entries.values().stream()
                .map(link -> link.applied.entry())
                .filter(entry -> Breaks.lieBetween(entry.term(), term) && !log.has(entry.id()))
                .toList();
        return Math.max(inheritedLowWatermark, new TrueLog(EntryId.NONE, lost).lowWatermark());
    }

    /** The newest such entry of the present life. */
    EntryId last(Predicate<Applied> isWanted) {
        for (int at = recent.size() - 1; at >= 0; at--) {
            if (isWanted.test(recent.get(at))) {
                return recent.get(at).entry().id();
            }
        }
        return EntryId.NONE;
    }

    /** When the present life first applied an entry of this term or a later one; {@link Long#MAX_VALUE} if it has not. */
    long firstMillisFrom(long term) {
        return recent.stream()
                .filter(each -> each.entry().term() >= term)
                .mapToLong(Applied::millis)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Whether a command has this text, such as the name of a transaction. */
    boolean mentions(String text) {
        return present().entries().stream()
                .filter(entry -> entry.type() == EntryType.COMMAND)
                .anyMatch(
                        entry -> new String(entry.payload().toByteArray(), StandardCharsets.ISO_8859_1).contains(text));
    }

    /** The history that the present life has applied last. */
    TrueLog present() {
        return upTo(last(any -> true));
    }

    /** The log that ends with this entry. */
    TrueLog upTo(EntryId last) {
        List<LogEntry> log = new ArrayList<>();
        EntryId id = last;
        for (Link link = entries.get(id); link != null; link = link.parent) {
            log.add(link.applied.entry());
            id = link.applied.previous();
        }
        require(
                origins.contains(id),
                Invariant.ARCHIVE_HAS_THE_HISTORY,
                "no replica of group %d has applied %s",
                groupId,
                id);
        Collections.reverse(log);
        return new TrueLog(id, log);
    }
}
