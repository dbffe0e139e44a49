/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.read;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Terminal;
import io.quorate.cli.output.TypedCommand;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.consumer.ConsumedRecord;
import io.quorate.client.consumer.ConsumerConfig;
import io.quorate.client.consumer.GroupConsumer;
import io.quorate.client.consumer.GroupDescription;
import io.quorate.client.consumer.Progress;
import io.quorate.client.consumer.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Prints a topic as a member of a consumer group. A record is committed only after the operating system has taken its
 * line. So a failed write or a kill can repeat lines in the next run, but cannot skip one.
 *
 * <p>It commits five times a second, and at the end. After a failed write up to 500 lines come again; after SIGKILL,
 * all since the last commit. Records that were trimmed or lost, or cannot be decoded, are named on standard error and
 * skipped. Missed deletions end the read, because the output would be a wrong table.
 */
final class GroupReader {
    private static final Duration POLL = Duration.ofMillis(100);
    /** After this long without partitions, the user is told why nothing is printed. */
    private static final Duration NOTICE_AFTER = Duration.ofSeconds(3);
    /** How long a signal waits for the write in progress. A full pipe may block it for ever. */
    private static final long LAST_WRITE_SECONDS = 2;

    private final Terminal terminal;
    private final RecordPrinter printer;
    private final boolean follow;
    private final Duration timeout;
    private final WrittenOffsets written;
    private final CountDownLatch printingEnded = new CountDownLatch(1);
    /** The first end that each partition reported. A read without follow ends there, even if writers go on. */
    private final Map<TopicPartition, Long> ends = new HashMap<>();

    private final Outages outages;
    /** A key may lose its record before the first end by a later write. So such a read goes on until it has caught up. */
    private boolean isCompacted;

    private long recordsLeft;
    private boolean toldOfWaiting;
    private boolean hasLeft;
    private volatile boolean signalled;

    /** @param limit the most records to print; 0: no limit */
    GroupReader(Terminal terminal, RecordPrinter printer, long limit, boolean follow, Duration timeout) {
        this.terminal = terminal;
        this.printer = printer;
        this.recordsLeft = limit == 0 ? Long.MAX_VALUE : limit;
        this.follow = follow;
        this.timeout = timeout;
        this.outages = new Outages(terminal, timeout);
        this.written = new WrittenOffsets(terminal);
    }

    void read(QuorateClient client, String group, String topic, ConsumerConfig config) {
        isCompacted = !follow
                && "on".equals(client.admin().describeTopic(topic).settings().get("compaction"));
        GroupConsumer member = client.consumer(
                group,
                topic,
                config.withCommitMode(ConsumerConfig.CommitMode.MANUAL)
                        .withListener(written)
                        .withGapHandler(written));
        written.commitAs(member);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> onSignal(member), "quorate-leave"));
        try {
            printAll(client, member, group);
        } catch (QuorateException e) {
            throw e.kind() == QuorateException.Kind.DELETES_MISSED ? deletesMissed(e, group, topic) : e;
        } finally {
            printingEnded.countDown();
            leave(member);
        }
    }

    private void printAll(QuorateClient client, GroupConsumer member, String group) {
        OpenTransactions transactions = new OpenTransactions(terminal);
        long lastRecordNanos = System.nanoTime();
        while (recordsLeft > 0 && !signalled && (follow || !isAtEnd(member))) {
            List<ConsumedRecord> records = member.poll(POLL);
            if (records.isEmpty()) {
                onIdle(client, member, group, Duration.ofNanos(System.nanoTime() - lastRecordNanos));
            } else {
                print(records.subList(0, (int) Math.min(recordsLeft, records.size())));
                lastRecordNanos = System.nanoTime();
            }
            written.commitIfDue();
            if (follow) {
                transactions.observe(member::heldBackAt);
            }
        }
        written.addEnds();
        if (!follow && recordsLeft > 0) {
            transactions.tell(member.heldBackAt());
        }
        if (!signalled && member.assignment().isEmpty()) {
            tellOfWaiting(group);
        }
    }

    private static CliException deletesMissed(QuorateException e, String group, String topic) {
        String names = names(group, topic);
        return new CliException(
                ExitCode.PRECONDITION,
                e.reason(),
                e.getMessage(),
                "throw away the table that the group has built; after quorate group reset --to start " + names
                        + " it reads the whole topic again\n"
                        + "if a trim or a retention has moved the start, use quorate group delete-offsets " + names
                        + " instead, which deletes its offsets there for good; quorate read then begins at the start",
                e);
    }

    private static String names(String group, String topic) {
        return (group.startsWith("-") || topic.startsWith("-") ? "-- " : "") + TypedCommand.argument(group) + " "
                + topic;
    }

    /** Prints records of one partition. */
    private void print(List<ConsumedRecord> records) {
        records.forEach(record -> printer.print(record.received()));
        terminal.flush();
        written.add(records.get(records.size() - 1).checkpoint());
        recordsLeft -= records.size();
    }

    private boolean isAtEnd(GroupConsumer member) {
        Map<TopicPartition, Progress> all = member.progress();
        if (isCompacted) {
            ends.clear();
        }
        all.forEach(
                (partition, progress) -> progress.highWatermark().ifPresent(end -> ends.putIfAbsent(partition, end)));
        return all.isEmpty()
                ? member.isCaughtUp()
                : all.entrySet().stream()
                        .allMatch(at ->
                                at.getValue().position().orElse(-1) >= ends.getOrDefault(at.getKey(), Long.MAX_VALUE));
    }

    private void onIdle(QuorateClient client, GroupConsumer member, String group, Duration idle) {
        if (idle.compareTo(NOTICE_AFTER) > 0 && member.assignment().isEmpty()) {
            tellOfWaiting(group);
        }
        if (follow) {
            outages.observe(member.progress().values().stream()
                    .flatMap(progress -> progress.trouble().stream())
                    .findFirst());
        } else if (idle.compareTo(timeout) > 0) {
            // The consumer would try for ever, but a script waits for this command to end.
            for (Progress progress : member.progress().values()) {
                if (progress.trouble().isPresent()) {
                    throw progress.trouble().get();
                }
            }
            if (member.assignment().stream()
                    .allMatch(each -> member.fencingToken(each).isEmpty())) {
                // A member that may read nothing meets no trouble. This call fails if the coordinator is gone.
                GroupDescription found = client.groups().describe(group);
                // Only a link gives trouble to a group without members.
                found.trouble().filter(any -> found.members().isEmpty()).ifPresent(trouble -> {
                    throw CliException.precondition(
                            "TOPIC_LINKED", trouble, "read without --group, or wait for the promotion with --follow");
                });
            }
        }
    }

    private void tellOfWaiting(String group) {
        if (!toldOfWaiting) {
            toldOfWaiting = true;
            terminal.error(terminal.withCommands("this member has no partition; quorate group describe "
                    + TypedCommand.name(group) + " shows the owners"));
        }
    }

    /** Runs at SIGINT and SIGTERM. The process ends when this method returns. */
    private void onSignal(GroupConsumer member) {
        signalled = true;
        try {
            if (!printingEnded.await(LAST_WRITE_SECONDS, TimeUnit.SECONDS)) {
                terminal.error("the last lines are not written completely; the next run prints them again");
            }
            leave(member);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (CliException | QuorateException e) {
            terminal.error(String.valueOf(e.getMessage()));
        }
    }

    /** Commits and frees the partitions, once. A second caller waits for the first. */
    private synchronized void leave(GroupConsumer member) {
        if (!hasLeft) {
            hasLeft = true;
            try (member) {
                written.commitLast();
            }
        }
    }
}
