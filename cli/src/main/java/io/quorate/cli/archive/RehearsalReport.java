/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.cli.archive;

import io.quorate.cli.base.Durations;
import io.quorate.cli.base.ExitCode;
import io.quorate.cli.output.Json;
import io.quorate.cli.output.Table;
import io.quorate.cli.output.TextBytes;
import io.quorate.internal.v1.RestoreOrder;
import io.quorate.node.api.StoredBatch;
import io.quorate.node.text.TimeSpan;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Collects what a rehearsal has read and found, for people and as JSON. Any thread. */
final class RehearsalReport {
    private static final int MAX_SENTENCES = 1_000;

    private static final class Topic {
        int partitions;
        int wholePartitions;
        long records;
        long bytes;
    }

    private final long beganNanos = System.nanoTime();
    private final Map<String, Long> stepNanos = new LinkedHashMap<>();
    private final Map<String, Topic> topics = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private Optional<RestoreOrder> order = Optional.empty();
    private long stepBeganNanos = beganNanos;
    private long ageMillis;
    private long partitionsWithMore;
    private long bytes;
    private long groups;
    private long offsets;

    synchronized void onPlan(RestoreOrder planned, long age, long withMore) {
        order = Optional.of(planned);
        ageMillis = age;
        partitionsWithMore = withMore;
    }

    synchronized void endStep(String name) {
        long now = System.nanoTime();
        stepNanos.put(name, now - stepBeganNanos);
        stepBeganNanos = now;
    }

    private Topic topic(String name) {
        return topics.computeIfAbsent(name, first -> new Topic());
    }

    synchronized void onTopic(String name, int partitions) {
        topic(name).partitions = partitions;
    }

    synchronized void onBatch(String name, StoredBatch batch) {
        Topic topic = topic(name);
        topic.records += batch.recordCount();
        topic.bytes += batch.payload().size();
        bytes += batch.payload().size();
    }

    synchronized void onWholePartition(String name) {
        topic(name).wholePartitions++;
    }

    synchronized void onGroup(long itsOffsets) {
        groups++;
        offsets += itsOffsets;
    }

    synchronized void problem(String sentence) {
        add(problems, sentence);
    }

    synchronized void warn(String sentence) {
        add(warnings, sentence);
    }

    private static void add(List<String> sentences, String sentence) {
        if (sentences.size() < MAX_SENTENCES) {
            sentences.add(TextBytes.printable(sentence));
        }
    }

    synchronized int exitCode() {
        return hasPassed() ? ExitCode.OK : ExitCode.UNHEALTHY;
    }

    private boolean hasPassed() {
        return problems.isEmpty();
    }

    synchronized String progress() {
        return stepNanos.isEmpty() ? "restoring" : "read " + (bytes >> 20) + " MiB";
    }

    private long records() {
        return topics.values().stream().mapToLong(topic -> topic.records).sum();
    }

    synchronized List<String> lines() {
        List<String> lines = new ArrayList<>();
        order.ifPresent(found -> lines.addAll(List.of(
                "source:  cluster '" + found.getSourceClusterId() + "', folder "
                        + HexFormat.of().toHexDigits(found.getFolder()),
                "time:    " + Instant.ofEpochMilli(found.getAtMs()) + ", " + TimeSpan.age(ageMillis) + " ago")));
        RestorePlanText.lineOnMore(partitionsWithMore).ifPresent(lines::add);
        Table table = new Table("TOPIC", ">PARTITIONS", ">READ WHOLE", ">RECORDS", ">BYTES");
        topics.forEach(
                (name, topic) -> table.row(name, topic.partitions, topic.wholePartitions, topic.records, topic.bytes));
        lines.addAll(table.aligned());
        lines.add("groups:  " + groups + "; their offsets: " + offsets);
        stepNanos.forEach(
                (step, nanos) -> lines.add(String.format(Locale.ROOT, "%-9s%s", step + ":", Durations.format(nanos))));
        warnings.forEach(warning -> lines.add("warning: " + warning));
        problems.forEach(problem -> lines.add("problem: " + problem));
        lines.add((hasPassed() ? "passed" : "FAILED") + " after " + Durations.format(System.nanoTime() - beganNanos)
                + "; records read: " + records());
        return lines;
    }

    synchronized Map<String, Object> json() {
        Map<String, Object> json = Json.object("result", hasPassed() ? "passed" : "failed");
        order.ifPresent(found -> {
            json.put("source", found.getSourceClusterId());
            json.put("folder", HexFormat.of().toHexDigits(found.getFolder()));
            json.put("at", Instant.ofEpochMilli(found.getAtMs()).toString());
            json.put("age_ms", ageMillis);
            json.put("partitions_with_more", partitionsWithMore);
        });
        stepNanos.forEach((step, nanos) -> json.put(step + "_ms", TimeUnit.NANOSECONDS.toMillis(nanos)));
        json.put("total_ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos));
        json.put("records", records());
        json.put("bytes", bytes);
        List<Object> rows = new ArrayList<>();
        topics.forEach((name, topic) -> rows.add(Json.object(
                "name",
                name,
                "partitions",
                topic.partitions,
                "whole_partitions",
                topic.wholePartitions,
                "records",
                topic.records,
                "bytes",
                topic.bytes)));
        json.put("topics", rows);
        json.put("groups", groups);
        json.put("offsets", offsets);
        json.put("problems", List.copyOf(problems));
        json.put("warnings", List.copyOf(warnings));
        return json;
    }
}
