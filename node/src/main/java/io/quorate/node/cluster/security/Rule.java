/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.cluster.security;

/**
 * One entry of the access control list.
 *
 * @param principal a user's name, or {@link User#EVERY}
 * @param prefix whether the rule covers all names that begin with the resource's name, except internal topics
 */
public record Rule(String principal, Operation operation, Resource resource, boolean prefix, boolean deny) {
    boolean covers(Operation asked, Resource on) {
        // A client cannot use a topic or group without describing it first.
        boolean implied = !deny && asked == Operation.DESCRIBE;
        return (operation == asked || operation == Operation.ALL || implied) && covers(on);
    }

    private boolean covers(Resource on) {
        return prefix
                ? on.kind() == resource.kind() && !on.isInternal() && on.name().startsWith(resource.name())
                : on.equals(resource);
    }

    /** Returns for example {@code allow ada to read topic "orders.*"}. No name contains an asterisk. */
    public String label() {
        Resource pattern = prefix ? new Resource(resource.kind(), resource.name() + "*") : resource;
        return (deny ? "deny " : "allow ") + principal + " to "
                + (operation == Operation.ALL ? "do anything with" : operation.label()) + " " + pattern.label();
    }
}
