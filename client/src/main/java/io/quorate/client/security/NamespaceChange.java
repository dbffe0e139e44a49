/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import io.quorate.client.security.NamespaceAdmin.Limit;
import java.util.Collections;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The values of a new namespace, or a change of one. All that it does not name stays as it is. Immutable. */
public final class NamespaceChange {
    public static final NamespaceChange NONE = new NamespaceChange();

    private final Map<Limit, Long> limits = new TreeMap<>();
    private final Map<String, String> defaultSettings = new TreeMap<>();
    private final Map<String, Boolean> administrators = new TreeMap<>();
    private OptionalInt defaultPartitions = OptionalInt.empty();
    private OptionalInt defaultReplicationFactor = OptionalInt.empty();

    private NamespaceChange() {}

    /** @param most 0 removes the limit */
    public NamespaceChange withLimit(Limit limit, long most) {
        return with(copy -> copy.limits.put(limit, most));
    }

    /** @param partitions 0 removes the default */
    public NamespaceChange withDefaultPartitions(int partitions) {
        return with(copy -> copy.defaultPartitions = OptionalInt.of(partitions));
    }

    /** @param replicationFactor 0 removes the default */
    public NamespaceChange withDefaultReplicationFactor(int replicationFactor) {
        return with(copy -> copy.defaultReplicationFactor = OptionalInt.of(replicationFactor));
    }

    /** For example {@code withDefaultSetting("retention.ms", "7d")}. An empty value removes the default. */
    public NamespaceChange withDefaultSetting(String name, String value) {
        return with(copy -> copy.defaultSettings.put(name, value));
    }

    /** @param name a user or role that exists */
    public NamespaceChange withAdministrator(String name) {
        return with(copy -> copy.administrators.put(name, true));
    }

    public NamespaceChange withoutAdministrator(String name) {
        return with(copy -> copy.administrators.put(name, false));
    }

    public Map<Limit, Long> limits() {
        return Collections.unmodifiableMap(limits);
    }

    public OptionalInt defaultPartitions() {
        return defaultPartitions;
    }

    public OptionalInt defaultReplicationFactor() {
        return defaultReplicationFactor;
    }

    public Map<String, String> defaultSettings() {
        return Collections.unmodifiableMap(defaultSettings);
    }

    /** By name: true adds an administrator, and false removes it. */
    public Map<String, Boolean> administrators() {
        return Collections.unmodifiableMap(administrators);
    }

    private NamespaceChange with(Consumer<NamespaceChange> edit) {
        NamespaceChange copy = new NamespaceChange();
        copy.limits.putAll(limits);
        copy.defaultSettings.putAll(defaultSettings);
        copy.administrators.putAll(administrators);
        copy.defaultPartitions = defaultPartitions;
        copy.defaultReplicationFactor = defaultReplicationFactor;
        edit.accept(copy);
        return copy;
    }
}
