/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.topic;

import io.quorate.cli.base.CliException;
import io.quorate.cli.base.Durations;
import io.quorate.cli.base.LongSizes;
import io.quorate.cli.base.Sizes;
import io.quorate.cli.data.Assignments;
import io.quorate.cli.output.Terminal;
import io.quorate.client.TopicOptions;
import io.quorate.node.api.TopicSetting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The settings of a topic, which can be given when it is created and later. */
final class SettingOptions {
    /** Parses a duration in which 0 means "no limit", and says so in its errors. */
    static final class Age implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            try {
                return new Durations().convert(text);
            } catch (TypeConversionException e) {
                throw new TypeConversionException(e.getMessage() + "; 0 keeps records for ever");
            }
        }
    }

    /** A size, and the text from which it was read. */
    private record WrittenSize(String text, long bytes) {}

    private static final class WrittenSizes implements ITypeConverter<WrittenSize> {
        @Override
        public WrittenSize convert(String text) {
            return new WrittenSize(text.strip(), new LongSizes().convert(text));
        }
    }

    @Option(
            names = "--max-batch-bytes",
            paramLabel = "SIZE",
            converter = Sizes.class,
            description = "Largest record batch that the topic accepts; 0: the cluster's limit.")
    private @Nullable Integer maxBatchBytes;

    @Option(
            names = "--retention",
            paramLabel = "DURATION",
            converter = Age.class,
            description = "Age after which records may be deleted, one segment of the log at a time; 0: never.")
    private @Nullable Duration retention;

    @Option(
            names = "--retention-bytes",
            paramLabel = "SIZE",
            converter = WrittenSizes.class,
            description = "Delete the oldest records of a partition, but keep at least this much; 0: never.")
    private @Nullable WrittenSize retentionBytes;

    @Option(
            names = "--set",
            paramLabel = "NAME=VALUE",
            description =
                    "Any setting, such as retention.ms=7d; NAME= restores its default. May be repeated. quorate topic"
                            + " describe --settings lists them.")
    private List<String> assignments = new ArrayList<>();

    boolean areGiven() {
        return !options().equals(TopicOptions.NONE);
    }

    /** A person who types 10 may mean 10GiB. In a script, a plain number stays a number of bytes. */
    void checkUnits(Terminal terminal) {
        if (terminal.isTyped()
                && retentionBytes != null
                && retentionBytes.bytes() > 0
                && retentionBytes.text().matches("[0-9.]+")) {
            String number = retentionBytes.text();
            throw CliException.usage(
                    "--retention-bytes " + number + " has no unit",
                    "write " + number + "GiB, " + number + "MiB, or " + number + "B for bytes");
        }
    }

    TopicOptions options() {
        return new TopicOptions(
                maxBatchBytes == null ? OptionalInt.empty() : OptionalInt.of(maxBatchBytes),
                Optional.ofNullable(retention),
                retentionBytes == null ? OptionalLong.empty() : OptionalLong.of(retentionBytes.bytes()),
                Assignments.byName(assignments));
    }

    /** Returns the options with the two settings that make a topic compacted. */
    TopicOptions compacted() {
        Map<String, String> byName = Assignments.byName(assignments);
        boolean hasRetention = (retention != null && !retention.isZero())
                || (retentionBytes != null && retentionBytes.bytes() > 0)
                || byName.containsKey(TopicSetting.RETENTION_QUEUES.name())
                || byName.containsKey(TopicSetting.RETENTION_MS.name())
                || byName.containsKey(TopicSetting.RETENTION_BYTES.name());
        String policy = byName.computeIfAbsent(
                TopicSetting.CLEANUP_POLICY.name(), name -> hasRetention ? "compact,delete" : "compact");
        String compaction = byName.computeIfAbsent(TopicSetting.COMPACTION.name(), name -> "on");
        if (!policy.contains("compact") || !compaction.equals("on")) {
            throw CliException.usage(
                    "--compact contradicts cleanup.policy=" + policy + " with compaction=" + compaction,
                    "leave out --compact or the --set");
        }
        return options().withSettings(byName);
    }
}
