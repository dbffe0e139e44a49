/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.check;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.internal.v1.TransactionCommand;
import io.quorate.internal.v1.TransactionCommands;
import io.quorate.node.transactions.api.TransactionApi;
import io.quorate.raft.log.EntryType;
import io.quorate.raft.log.LogEntry;
import io.quorate.sim.invariant.Invariant;
import io.quorate.sim.invariant.Violation;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Counts the transactional ids that take room under a namespace's limit. Each id is used once. It gives its place to another only
 * if its coordinator has forgotten it, and only after its rest.
 */
public final class HeldIds {
    /** The node that chooses an id reads its own time, which may run this far ahead of the coordinator's. */
    private static final int EARLY_MILLIS = 250;

    /** By name: the stamp of its use; 0 if the coordinator was not sure of the time. */
    private final Map<String, Long> usedMillis = new TreeMap<>();

    private final Set<String> forgotten = new TreeSet<>();

    /** By the number of a coordinator. */
    private final Map<Integer, Set<String>> held = new TreeMap<>();

    /** Takes the entries of all coordinators, also again from other replicas. */
    public void onApplied(LogEntry entry) {
        if (entry.type() != EntryType.COMMAND) {
            return;
        }
        TransactionCommands batch = parse(entry);
        for (TransactionCommand command : batch.getCommandsList()) {
            String name = command.getName();
            if (command.hasInit()) {
                usedMillis.putIfAbsent(name, batch.getTimeSure() ? entry.timestampMillis() : 0);
            } else if (command.hasExpire() && hasRested(name, entry.timestampMillis())) {
                forgotten.add(name);
            }
        }
    }

    private boolean hasRested(String name, long nowMillis) {
        return nowMillis - usedMillis.getOrDefault(name, nowMillis) >= TransactionApi.MIN_REST_MILLIS - EARLY_MILLIS;
    }

    private static TransactionCommands parse(LogEntry entry) {
        try {
            return TransactionCommands.parseFrom(entry.payload().toByteArray());
        } catch (InvalidProtocolBufferException malformed) {
            throw new Violation(Invariant.STATE_MACHINE_SAFETY, entry + " cannot be decoded", malformed);
        }
    }

    /** A coordinator has acknowledged a new id. Returns how many take room there now. */
    public int onGranted(String name, int coordinator) {
        Set<String> names = held.computeIfAbsent(coordinator, first -> new TreeSet<>());
        names.add(name);
        names.removeIf(forgotten::contains);
        return names.size();
    }

    /** Whether an id of this namespace has given up its place. */
    public boolean hasMadeRoom(String prefix) {
        return forgotten.stream().anyMatch(name -> name.startsWith(prefix));
    }
}
