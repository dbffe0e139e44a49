/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.node.cluster.security.Scram;
import io.quorate.node.cluster.security.Token;
import io.quorate.node.door.login.Credentials;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The mechanisms of SASL that a node offers. */
enum Mechanism {
    PLAIN(Optional.empty()),
    SCRAM_SHA_256(Optional.of(Scram.Hash.SHA_256)),
    SCRAM_SHA_512(Optional.of(Scram.Hash.SHA_512)),
    OAUTHBEARER(Optional.empty());

    static final List<String> NAMES =
            Stream.of(values()).map(Mechanism::saslName).toList();

    /** A pair of RFC 7628, section 3.1. Further pairs are extensions, which mean nothing here. */
    private static final Pattern BEARER = Pattern.compile("\\x01auth=(?i:bearer) ++([^\\x01]++)\\x01");

    /** Empty if one message has the credentials. */
    @SuppressWarnings("ImmutableEnumChecker") // The optional of a constant never changes.
    final Optional<Scram.Hash> scram;

    Mechanism(Optional<Scram.Hash> scram) {
        this.scram = scram;
    }

    static Optional<Mechanism> named(String name) {
        return Stream.of(values())
                .filter(known -> known.saslName().equals(name))
                .findFirst();
    }

    private String saslName() {
        return name().replace('_', '-');
    }

    /** Reads the only message of PLAIN or OAUTHBEARER. */
    Credentials credentialsIn(String message) {
        return this == PLAIN ? plain(message) : bearer(message);
    }

    /** RFC 4616. A token names its user by itself, so any name may go with it. */
    private static Credentials plain(String message) {
        String[] fields = message.split("\0", 4);
        if (fields.length != 3 || !(fields[0].isEmpty() || fields[0].equals(fields[1]))) {
            return new Credentials.Unusable(
                    "PLAIN needs a user and a password or token; acting as another user is not supported");
        }
        return Token.idOf(fields[2]).isPresent()
                ? new Credentials.Bearer(fields[2])
                : new Credentials.Password(fields[1], fields[2]);
    }

    private static Credentials bearer(String message) {
        Matcher pair = BEARER.matcher(message);
        Credentials.Bearer shown = new Credentials.Bearer(pair.find() ? pair.group(1) : "");
        return shown.isOfIssuer() || Token.idOf(shown.token()).isPresent()
                ? shown
                : new Credentials.Unusable(
                        "OAUTHBEARER needs a token from 'quorate token create', or a JWT of an issuer");
    }
}
