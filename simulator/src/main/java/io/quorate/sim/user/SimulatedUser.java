/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.sim.user;

import io.quorate.node.cluster.security.ForeignName;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Quota;
import io.quorate.node.door.login.ClientCertificate;
import io.quorate.node.door.login.Credentials;
import io.quorate.sim.machine.SimulatedNode;
import java.util.List;
import java.util.Optional;

/** A user of a closed cluster, as its administrator and its clients know it. */
final class SimulatedUser {
    /** A password, a token, or nothing beside the certificate. */
    record Key(Credentials credentials, Validity validity, Optional<IssuedToken> issued) {
        Key(Credentials credentials, Validity validity) {
            this(credentials, validity, Optional.empty());
        }
    }

    private final String name;
    private final int number;
    private final Quota quota;
    private final Validity writes = new Validity();
    private final Validity reads = new Validity();

    /** Ends when the user is disabled, or a rule denies it everything. */
    private final Validity standing = new Validity();

    /** The credential that the clients show. They go on showing a revoked one until there is a newer one. */
    private Optional<Key> key = Optional.empty();

    SimulatedUser(String name, int number, Quota quota) {
        this.name = name;
        this.number = number;
        this.quota = quota;
    }

    String name() {
        return name;
    }

    Optional<ClientCertificate> certificate() {
        return ForeignName.subjectIn(name)
                .map(subject -> new ClientCertificate(List.of(), subject, 0, Long.MAX_VALUE, "01"));
    }

    Quota quota() {
        return quota;
    }

    Validity rule(Operation operation) {
        return operation == Operation.WRITE ? writes : reads;
    }

    Validity standing() {
        return standing;
    }

    Optional<Key> key() {
        return key;
    }

    void use(Key newest) {
        key = Optional.of(newest);
    }

    /** Each process of a node sees another address, so a record of the audit log tells which process wrote it. */
    String addressAt(SimulatedNode node) {
        return "10." + node.id().value() + "." + node.starts() + "." + number;
    }
}
