/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.metadata;

import io.quorate.internal.v1.StoredRestore;
import io.quorate.internal.v1.StoredRestore.Stage;
import io.quorate.node.api.Refusal;
import io.quorate.node.api.Refusal.Reason;
import io.quorate.node.text.ShellWords;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The part of the registry that knows which topics came from the archive, and how far they are. A finished restore stays as
 * long as its topic, so that a repeated request is recognised.
 */
public final class Restores {
    private static final long RETRY_MILLIS = 200;

    /** By topic. */
    private final Map<String, StoredRestore> restores = new TreeMap<>();

    Restores() {}

    public List<StoredRestore> all() {
        return List.copyOf(restores.values());
    }

    public Optional<StoredRestore> of(String topic) {
        return Optional.ofNullable(restores.get(topic));
    }

    /** Present while the topic's groups may lack their records, which is for ever after a failure. */
    public Optional<StoredRestore> unfinished(String topic) {
        return of(topic).filter(restore -> restore.getStage() != Stage.STAGE_DONE);
    }

    public List<StoredRestore> unfinished() {
        return restores.keySet().stream()
                .flatMap(topic -> unfinished(topic).stream())
                .toList();
    }

    public static boolean isRunning(StoredRestore restore) {
        return restore.getStage() == Stage.STAGE_COPYING || restore.getStage() == Stage.STAGE_STARTING;
    }

    /** Whether the topic's groups are still to get their archived offsets. */
    public boolean awaitsOffsets(String topic) {
        return of(topic).filter(restore -> restore.getCoordinatorsCount() > 0).isPresent();
    }

    /** Counts the topics for which {@link #awaitsOffsets} holds. */
    public int awaitingOffsets() {
        int count = 0;
        for (StoredRestore restore : restores.values()) {
            count += restore.getCoordinatorsCount() > 0 ? 1 : 0;
        }
        return count;
    }

    /** Every request for a partition asks. */
    public Optional<Refusal> whyNotServed(String topic) {
        return restores.isEmpty() ? Optional.empty() : unfinished(topic).map(Restores::refusalOf);
    }

    private static Refusal refusalOf(StoredRestore restore) {
        String topic = restore.getTopic();
        return isRunning(restore)
                ? Refusal.of(Reason.NO_LEADER, "topic \"" + topic + "\" is being restored from the archive")
                        .retryAfter(RETRY_MILLIS)
                : Refusal.of(
                        Reason.CHANGE_REFUSED,
                        "the restore of topic \"" + topic + "\" has failed: " + restore.getFailure()
                                + "; run `quorate topic delete " + ShellWords.name(topic)
                                + "`, which deletes only this unfinished copy, and restore it again");
    }

    public static StoredRestore failed(StoredRestore restore, String why) {
        return restore.toBuilder()
                .setStage(Stage.STAGE_FAILED)
                .setFailure(why)
                .clearCuts()
                .clearCoordinators()
                .clearQueues()
                .build();
    }

    /**
     * All restores, once the archive has this folder. Those that run in another one fail: a recovery gives up the folder, and may
     * have given their groups empty logs, which must never be served.
     */
    List<StoredRestore> allIn(long folder) {
        return restores.values().stream()
                .map(restore -> isRunning(restore) && restore.getFolder() != folder
                        ? failed(restore, "the cluster was recovered or restored meanwhile, or got another archive.url")
                        : restore)
                .toList();
    }

    void put(StoredRestore restore) {
        restores.put(restore.getTopic(), restore);
    }

    void remove(String topic) {
        restores.remove(topic);
    }

    void replaceAll(List<StoredRestore> all) {
        restores.clear();
        all.forEach(this::put);
    }
}
