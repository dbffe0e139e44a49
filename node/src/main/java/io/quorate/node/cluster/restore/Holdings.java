/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.restore;

import io.quorate.node.cluster.archive.Receipt;
import io.quorate.node.cluster.recovery.RecoveryRefusedException;
import io.quorate.node.replication.group.GroupName;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** All that a folder can give back of a whole cluster for a time, and all that it cannot. */
final class Holdings {

    private static final int NAMED_LOSSES = 10;

    final RestorePoint point;

    /** The size of the packs that are only known to be there. */
    final long unreadBytes;

    private final long readBytes;
    private final RestorePoint.Workers workers;

    /** By group id. */
    private final Map<Long, BaseCheck.Checked> groups = Collections.synchronizedMap(new TreeMap<>());

    Holdings(RestorePoint point, long readBytes, RestorePoint.Workers workers) {
        this.point = point;
        this.readBytes = readBytes;
        this.workers = workers;
        long packBytes = point.cuts().stream()
                .mapToLong(cut -> cut.manifest().base().bytes())
                .sum();
        boolean reads = packBytes <= readBytes;
        unreadBytes = reads ? 0 : packBytes;
        workers.forEach(
                List.copyOf(point.cuts()),
                cut -> groups.put(cut.name().groupId(), BaseCheck.of(point.folder(), cut, reads)));
    }

    BaseCheck.Checked of(long groupId) {
        return Objects.requireNonNull(groups.get(groupId));
    }

    List<BaseCheck.Checked> groups() {
        return List.copyOf(groups.values());
    }

    List<Loss> losses() {
        return Stream.concat(groups().stream().flatMap(group -> group.losses().stream()), point.losses().stream())
                .sorted(Comparator.comparingLong(loss -> loss.group().groupId()))
                .toList();
    }

    boolean hasRegistry() {
        return point.cut(GroupName.METADATA.groupId()).lastIndex() > 0;
    }

    /** @param offersTimes false if each time would have a loss */
    RecoveryRefusedException refusal(List<Loss> losses, boolean offersTimes) {
        List<String> cures = new ArrayList<>(List.of("bring back the objects, which `quorate archive verify` names"));
        if (offersTimes) {
            wholeTimes()
                    .forEach(millis ->
                            cures.add("restore with --at " + Instant.ofEpochMilli(millis) + ", which is whole"));
        }
        if (hasRegistry()) {
            cures.add("add --accept-loss to restore all the rest");
        }
        return new RecoveryRefusedException(
                "the folder " + point.folder().name() + " cannot give all of " + Instant.ofEpochMilli(point.millis())
                        + " back: "
                        + losses.stream()
                                .limit(NAMED_LOSSES)
                                .map(Loss::sentence)
                                .collect(Collectors.joining("; "))
                        + (losses.size() > NAMED_LOSSES ? "; and " + (losses.size() - NAMED_LOSSES) + " more" : ""),
                String.join("; or ", cures));
    }

    /** A time before all losses, and one after them. Each is tried, because other objects may be gone too. */
    private List<Long> wholeTimes() {
        Folder folder = point.folder();
        long before = losses().stream().mapToLong(Loss::sinceMillis).reduce(point.millis(), Math::min) - 1;
        long after = point.losses().stream()
                .map(loss -> point.cut(loss.group().groupId()))
                .flatMap(cut -> LogCut.wholeAgainMillis(folder.logOf(cut.name().groupId()), cut.lastIndex()).stream())
                .reduce(0L, Math::max);
        // Without the lost entries, only a receipt may show that a log is whole.
        long receipted = folder.receipts().stream()
                .mapToLong(Receipt::untilMillis)
                .filter(millis -> millis <= before - Receipt.SKEW_MILLIS)
                .reduce(0, Math::max);
        return Stream.of(
                        Stream.of(before, before - Receipt.SKEW_MILLIS, receipted),
                        Stream.of(after, folder.untilMillis()))
                .flatMap(times -> times.filter(this::isWhole).findFirst().stream())
                .distinct()
                .toList();
    }

    private boolean isWhole(long millis) {
        try {
            return millis != point.millis()
                    && Intact.read(() -> new Holdings(
                                    RestorePoint.find(point.folder(), OptionalLong.of(millis), workers),
                                    readBytes,
                                    workers))
                            .filter(other ->
                                    other.hasRegistry() && other.losses().isEmpty())
                            .isPresent();
        } catch (RecoveryRefusedException refused) {
            return false;
        }
    }
}
