/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A change of a user. Everything that it does not name stays as it is.
 *
 * @param keptPasswords how many of the newest passwords stay valid: 1 ends a change of password, 0 removes all
 * @param addedSans     see {@link SecurityAdmin.UserInfo#sans}
 */
public record UserChange(
        Optional<Boolean> disabled,
        Optional<Boolean> administrator,
        OptionalInt keptPasswords,
        List<String> addedSans,
        List<String> removedSans) {
    public static final UserChange NONE =
            new UserChange(Optional.empty(), Optional.empty(), OptionalInt.empty(), List.of(), List.of());

    public UserChange {
        addedSans = List.copyOf(addedSans);
        removedSans = List.copyOf(removedSans);
    }

    public UserChange withDisabled(boolean value) {
        return new UserChange(Optional.of(value), administrator, keptPasswords, addedSans, removedSans);
    }

    public UserChange withAdministrator(boolean value) {
        return new UserChange(disabled, Optional.of(value), keptPasswords, addedSans, removedSans);
    }

    public UserChange withKeptPasswords(int count) {
        return new UserChange(disabled, administrator, OptionalInt.of(count), addedSans, removedSans);
    }

    public UserChange withAddedSans(List<String> sans) {
        return new UserChange(disabled, administrator, keptPasswords, sans, removedSans);
    }

    public UserChange withRemovedSans(List<String> sans) {
        return new UserChange(disabled, administrator, keptPasswords, addedSans, sans);
    }
}
