/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.data;

import io.quorate.cli.base.CliException;
import io.quorate.client.QuorateClient;
import io.quorate.node.api.InternalTopic;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The topic, partition and offset that a verb works on, written {@code topic[/partition][@offset]}: {@code orders},
 * {@code orders/3@1200}.
 */
public record PartitionTarget(String topic, OptionalInt partition, OptionalLong offset) {
    private static final String INTERNAL =
            InternalTopic.ALL.stream().map(InternalTopic::topic).collect(Collectors.joining("|"));
    private static final Pattern FORM =
            Pattern.compile("(" + INTERNAL + "|[^/@]+)(?:/([0-9]{1,9}))?(?:@([0-9]{1,18}))?");

    /** @throws CliException if the text does not have this form; the cluster checks whether the topic exists */
    public static PartitionTarget parse(String text) {
        Matcher matcher = FORM.matcher(text);
        if (!matcher.matches()) {
            throw CliException.usage(
                    "\"" + text + "\" is not topic[/partition][@offset]",
                    "for example orders, orders/3 or orders/3@1200");
        }
        return new PartitionTarget(
                matcher.group(1),
                matcher.group(2) == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(matcher.group(2))),
                matcher.group(3) == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(matcher.group(3))));
    }

    /** Whether the text names an internal topic, or a place in one. */
    public static boolean isInternal(String text) {
        return text.matches("(" + INTERNAL + ")([/@].*)?");
    }

    /** As {@link #parse}, for verbs that take no offset. */
    public static PartitionTarget parseWithoutOffset(String text) {
        PartitionTarget target = parse(text);
        if (target.offset.isPresent()) {
            throw CliException.usage("\"" + text + "\" names an offset", "write topic or topic/partition");
        }
        return target;
    }

    /**
     * The named partition, or the only one of the topic. If the topic has several, none is chosen silently: their
     * offsets and replicas differ.
     *
     * @throws CliException if the topic has several partitions and none is named
     */
    public int onlyPartition(QuorateClient client) {
        if (partition.isPresent()) {
            return partition.getAsInt();
        }
        int count = client.admin().describeTopic(topic).partitions().size();
        if (count > 1) {
            throw CliException.usage(
                    topic + " has " + count + " partitions, and each has its own offsets and replicas",
                    "name a partition: " + topic + "/0");
        }
        return 0;
    }

    /**
     * Combines the partition of the argument with that of the option.
     *
     * @param option the value of {@code --partition}; null if not given
     * @throws CliException if they contradict each other
     */
    public PartitionTarget withOption(@Nullable Integer option) {
        if (option == null) {
            return this;
        }
        if (partition.isPresent() && partition.getAsInt() != option) {
            throw CliException.usage(
                    "the argument names partition " + partition.getAsInt() + ", --partition names " + option,
                    "name it once");
        }
        if (option < 0) {
            throw CliException.usage("--partition " + option + " is negative", "partitions are numbered from 0");
        }
        return new PartitionTarget(topic, OptionalInt.of(option), offset);
    }
}
