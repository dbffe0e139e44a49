/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.testkit.history;

import io.quorate.client.ReaderConfig.Position;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** @param database present if the members apply each record exactly once */
record Group(
        String name,
        Supplier<Position> start,
        Ledger ledger,
        Optional<Database> database,
        List<Application> applications) {
    private static final String TRANSACTIONAL = "transactional";

    static List<Group> ofEachKind() {
        Ledger once = new Ledger("exactly-once", false);
        return List.of(
                of("from-zero", () -> Position.offset(0), false),
                of("from-latest", Position::latest, true),
                of("from-now", () -> Position.since(Instant.now()), true),
                of(TRANSACTIONAL, () -> Position.offset(0), false),
                new Group(
                        "exactly-once",
                        () -> Position.offset(0),
                        once,
                        Optional.of(new Database(once)),
                        new ArrayList<>()));
    }

    /** Whether its members copy each record, and commit its offset in the same transaction. */
    boolean transacts() {
        return name.equals(TRANSACTIONAL);
    }

    private static Group of(String name, Supplier<Position> start, boolean skipsThePast) {
        return new Group(name, start, new Ledger(name, skipsThePast), Optional.empty(), new ArrayList<>());
    }
}
