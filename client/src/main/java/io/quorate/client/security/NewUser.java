/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.List;
import java.util.Optional;

/**
 * A user that is to be created.
 *
 * @param name     1 to 64 characters of [A-Za-z0-9._@-]; the first one is a letter or digit. Or {@code dn:} and
 *                 the subject of a certificate, or see {@link IssuerAdmin}, for a user without password, tokens and SANs
 * @param password 8 to 1,024 bytes; empty: the user logs in with a certificate or token only
 * @param sans     see {@link SecurityAdmin.UserInfo#sans}
 */
public record NewUser(String name, Optional<String> password, boolean administrator, List<String> sans) {
    public NewUser {
        sans = List.copyOf(sans);
    }

    /** A user without a password and without rights. */
    public static NewUser named(String name) {
        return new NewUser(name, Optional.empty(), false, List.of());
    }

    public NewUser withPassword(String secret) {
        return new NewUser(name, Optional.of(secret), administrator, sans);
    }

    public NewUser withAdministrator(boolean value) {
        return new NewUser(name, password, value, sans);
    }

    public NewUser withSans(List<String> names) {
        return new NewUser(name, password, administrator, names);
    }

    /** Leaves out the password. */
    @Override
    public String toString() {
        return "the new user " + name;
    }
}
