/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.queue;

import static io.quorate.cli.base.Confirmation.count;

import io.quorate.cli.base.CliException;
import io.quorate.cli.data.Assignments;
import io.quorate.cli.output.Terminal;
import io.quorate.client.QuorateClient;
import io.quorate.client.QuorateException;
import io.quorate.client.TopicOptions;
import io.quorate.client.queue.Queues.QueueInfo;
import io.quorate.node.api.QueueSetting;
import io.quorate.node.api.TopicSetting;
import io.quorate.node.api.TopicSettings;
import io.quorate.node.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The settings that {@code queue create} and {@code queue alter} share. */
final class QueueOptions {
    @Option(
            names = "--from",
            paramLabel = "start|end|AGO",
            description = "Where the queue starts in a topic that joins it. Default: start.")
    private @Nullable String from;

    @Option(
            names = "--lock",
            paramLabel = "DURATION",
            description = "How long a worker has a record, unless it renews the lock. Default: 30s.")
    private @Nullable Duration lock;

    @Option(
            names = "--backoff",
            paramLabel = "DURATION",
            description = "How long a record waits after its first failure. Each further one doubles it. Default: 1s.")
    private @Nullable Duration backoff;

    @Option(names = "--max-backoff", paramLabel = "DURATION", description = "The longest back-off. Default: 5m.")
    private @Nullable Duration maxBackoff;

    @Option(
            names = "--max-deliveries",
            paramLabel = "N",
            description =
                    "A record is dead after this many failures; 0 for no limit. Default: 5 with --dead-letters, else 0.")
    private @Nullable Integer maxDeliveries;

    @Option(
            names = "--dead-letters",
            paramLabel = "TOPIC",
            description =
                    "The topic that gets dead records. It is created if it is missing. Default: they stay in the queue until it has one.")
    private @Nullable String deadLetters;

    @Option(
            names = "--set",
            paramLabel = "NAME=VALUE",
            description =
                    "Any setting; NAME= restores its default. May be repeated. quorate queue describe --settings lists them.")
    private List<String> assignments = new ArrayList<>();

    Map<String, String> settings() {
        Map<String, String> settings = Assignments.byName(assignments);
        add(settings, QueueSetting.START, from == null ? null : startOf(from));
        add(settings, QueueSetting.LOCK_MS, lock);
        add(settings, QueueSetting.BACKOFF_MS, backoff);
        add(settings, QueueSetting.MAX_BACKOFF_MS, maxBackoff);
        add(settings, QueueSetting.DELIVERY_LIMIT, maxDeliveries);
        add(settings, QueueSetting.DEAD_LETTER_TOPIC, deadLetters);
        return settings;
    }

    /** @param value null if its option is not given */
    static void add(Map<String, String> settings, QueueSetting<?> setting, @Nullable Object value) {
        Object plain = value instanceof Duration time ? TimeUnit.MILLISECONDS.convert(time) : value;
        if (plain != null && settings.put(setting.name(), plain.toString()) != null) {
            throw CliException.usage("both --set and another option name " + setting.name(), "give each setting once");
        }
    }

    private static String startOf(String text) {
        try {
            return switch (text) {
                case "start", "beginning", "earliest" -> QueueSetting.EARLIEST;
                case "end", "latest" -> QueueSetting.LATEST;
                // Other verbs read 0 as the first offset. As an age it would skip all records.
                case "0" -> QueueSetting.EARLIEST;
                default -> "by_duration:" + TimeSpan.parse(text);
            };
        } catch (IllegalArgumentException e) {
            throw CliException.usage(
                    "--from \"" + text + "\" is no start of a queue", "write start, end, or an age such as 2h");
        }
    }

    /** Creates the dead-letter topic only when the cluster misses it, so that most mistakes leave no topic behind. */
    QueueInfo withDeadLetterTopic(QuorateClient client, Terminal terminal, Supplier<QueueInfo> change) {
        QueueInfo queue;
        try {
            queue = change.get();
        } catch (QuorateException e) {
            if (deadLetters == null
                    || e.kind() != QuorateException.Kind.INVALID_ARGUMENT
                    || !deadLetters.equals(e.metadata().get("topic"))
                    || client.admin().listTopics().stream()
                            .anyMatch(topic -> topic.name().equals(deadLetters))) {
                throw e;
            }
            createForLetters(client, terminal, deadLetters);
            return change.get();
        }
        // The cluster does not check a topic that the queue has named before.
        if (deadLetters != null && !deadLetters.isEmpty() && isMissing(client, deadLetters)) {
            createForLetters(client, terminal, deadLetters);
        }
        return queue;
    }

    private static boolean isMissing(QuorateClient client, String topic) {
        try {
            client.admin().describeTopic(topic);
            return false;
        } catch (QuorateException e) {
            if (e.reason().equals("UNKNOWN_TOPIC")) {
                return true;
            }
            throw e;
        }
    }

    private static void createForLetters(QuorateClient client, Terminal terminal, String topic) {
        Map<String, String> consent = Map.of(TopicSetting.TAKES_DEAD_LETTERS.name(), "true");
        client.admin().createTopic(topic, 1, 0, TopicOptions.NONE.withSettings(consent));
        terminal.error("created topic " + topic + " for the dead letters");
    }

    private static TopicSettings settingsOf(QuorateClient client, String topic) {
        return new TopicSettings(client.admin().describeTopic(topic).settings(), Map.of());
    }

    static void warnOfLateStart(QuorateClient client, Terminal terminal, String queue, String topic) {
        if (settingsOf(client, topic).retentionQueues().contains(queue)) {
            terminal.error("warning: if " + topic
                    + " has records before the queue's start, its retention.queues deletes nothing"
                    + " until you trim them; quorate explain --queue shows that");
        }
    }

    /** Warns of the ways in which the queue can drop a record that no worker has finished. */
    static void warnOfDrops(QuorateClient client, Terminal terminal, QueueInfo queue, List<String> newTopics) {
        Map<String, String> settings = QueueOutput.allSettings(queue);
        String limit = settings.getOrDefault(QueueSetting.DELIVERY_LIMIT.name(), "0");
        if (!limit.equals("0")
                && "drop".equals(settings.get(QueueSetting.DEAD_RECORDS.name()))
                && settings.getOrDefault(QueueSetting.DEAD_LETTER_TOPIC.name(), "")
                        .isEmpty()) {
            terminal.error("warning: a record is dropped after " + count(Long.parseLong(limit), "failure")
                    + "; --dead-letters TOPIC keeps it");
        }
        for (String topic : newTopics) {
            if (!QueueSetting.EARLIEST.equals(settings.get(QueueSetting.START.name()))) {
                warnOfLateStart(client, terminal, queue.name(), topic);
            }
            boolean holds = !"false".equals(settings.get(QueueSetting.HOLD_RECORDS.name()));
            if (settingsOf(client, topic)
                    .compaction()
                    .filter(compaction -> compaction.erases() || !holds)
                    .isPresent()) {
                terminal.error("warning: " + topic
                        + " is compacted, so a record that a newer one replaces may never be delivered");
            }
        }
    }
}
