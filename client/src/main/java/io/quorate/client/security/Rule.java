/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

/**
 * One entry of the access control list (ACL). A rule that denies wins. Without a rule, only administrators are allowed.
 *
 * @param principal a user, or {@link SecurityAdmin#EVERY_USER}
 */
public record Rule(String principal, Operation operation, Resource resource, boolean denies) {
    public static Rule allow(String principal, Operation operation, Resource resource) {
        return new Rule(principal, operation, resource, false);
    }

    public static Rule deny(String principal, Operation operation, Resource resource) {
        return new Rule(principal, operation, resource, true);
    }

    @Override
    public String toString() {
        return (denies ? "deny " : "allow ") + operation + " on " + resource + " to " + principal;
    }
}
