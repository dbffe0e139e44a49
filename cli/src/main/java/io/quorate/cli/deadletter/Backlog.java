/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.deadletter;

import io.quorate.cli.base.CliException;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.QuorateClient;
import io.quorate.client.Reader;
import io.quorate.client.ReaderConfig;
import io.quorate.client.ReaderConfig.Position;
import io.quorate.client.ReceivedRecord;
import io.quorate.client.consumer.DeadLetter;
import io.quorate.client.consumer.GroupPosition;
import io.quorate.client.consumer.Groups;
import io.quorate.client.consumer.OffsetReset;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The letters of a dead-letter topic that were not sent back. The offsets of a consumer group say where they begin. */
public record Backlog(String topic, List<GroupPosition> positions) {
    /** @throws CliException if the end of a partition is not known */
    public static Backlog of(Groups groups, String topic) {
        List<GroupPosition> positions = groups.offsets(groupOf(topic), topic);
        for (GroupPosition at : positions) {
            if (at.highWatermark().isEmpty() || at.lowWatermark().isEmpty()) {
                throw CliException.unavailable(
                        "NO_LEADER",
                        "the leader of " + at.partition() + " does not answer",
                        "quorate explain " + TypedCommand.name(at.partition().toString()) + " says why");
            }
        }
        return new Backlog(topic, positions);
    }

    static String groupOf(String topic) {
        return "dead-letters." + topic;
    }

    /** The warning about records without the headers of a dead letter. Without any letter, the topic may be the wrong one. */
    static String leftOut(String topic, long records, boolean foundLetters) {
        String warning = records == 1
                ? "left out 1 record that is not a dead letter"
                : "left out " + records + " records that are not dead letters";
        return foundLetters
                ? warning
                : warning + "; is '" + topic + "' the dead-letter topic, or the topic that the consumer reads?";
    }

    /** The offset of the first letter that is kept and was not sent back. */
    static long startOf(GroupPosition at) {
        return Math.max(
                at.lowWatermark().orElseThrow(),
                at.commit().map(GroupPosition.Commit::offset).orElse(0L));
    }

    /**
     * Reads up to the first letter, outside of the group, so that a wrong topic gets none.
     *
     * @throws CliException if the topic has records, none of them is a letter, and no run has noted any progress
     */
    void checkHasLetters(QuorateClient client, Duration patience) {
        if (hasProgress()) {
            return;
        }
        long others = 0;
        for (GroupPosition at : positions) {
            try (Reader reader = client.reader(topic, at.partition().partition(), ReaderConfig.fromStart())) {
                while (!reader.isFinished()) {
                    for (ReceivedRecord record : reader.poll(patience)) {
                        if (DeadLetter.from(record).isPresent()) {
                            return;
                        }
                        others++;
                    }
                }
            }
        }
        if (others > 0) {
            throw CliException.precondition(
                    "NO_DEAD_LETTERS",
                    "'" + topic + "' has " + others + (others == 1 ? " record" : " records") + ", but no dead letter",
                    "name the dead-letter topic, not the topic that the consumer reads");
        }
    }

    private boolean hasProgress() {
        return positions.stream().anyMatch(at -> at.commit().isPresent());
    }

    /**
     * An unused group expires with its offsets. It can only have covered letters that are older than its time of expiry.
     *
     * @param recent no group can have expired that was used since then
     * @throws CliException if letters may have been sent back by a group that has expired
     */
    public void checkRemembered(Groups groups, Instant recent) {
        if (hasProgress()) {
            return;
        }
        List<GroupPosition> firstRecent =
                groups.previewReset(groupOf(topic), List.of(OffsetReset.of(topic, Position.since(recent))));
        if (firstRecent.stream()
                .anyMatch(at -> at.commit().orElseThrow().offset()
                        > startOf(positions.get(at.partition().partition())))) {
            throw CliException.precondition(
                    "UNKNOWN_PROGRESS",
                    "'" + topic + "' has letters from before " + recent + ", and nothing says whether they were sent"
                            + " back: the group that notes this may have been deleted after 7 days without use",
                    reset(topic, "--to start") + " lets the next run send all; --to TIME only the later ones");
        }
    }

    /** The command that moves the offsets of this target. */
    String reset(String target, String options) {
        return "quorate group reset " + TypedCommand.name(groupOf(topic)) + " " + TypedCommand.name(target, options);
    }
}
