/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import org.jspecify.annotations.Nullable;

/** Selects rules as Kafka's filters do. A null text and the code 1 match everything, and an unknown code nothing. */
record BindingFilter(
        byte resourceType,
        @Nullable String name,
        byte patternType,
        @Nullable String principal,
        @Nullable String host,
        byte operation,
        byte permission) {
    private static final byte ANY = 1;

    /** The pattern type that selects all rules which apply to the name. */
    private static final byte MATCH = 2;

    boolean matches(Binding binding) {
        return accepts(resourceType, binding.resourceType())
                && accepts(operation, binding.operation())
                && accepts(permission, binding.permission())
                && accepts(principal, binding.principal())
                && accepts(host, binding.host())
                && matchesName(binding);
    }

    private boolean matchesName(Binding binding) {
        if (patternType != MATCH) {
            return accepts(patternType, binding.patternType()) && accepts(name, binding.name());
        }
        if (name == null) {
            return true;
        }
        return binding.patternType() == Binding.PREFIXED
                ? name.startsWith(binding.name())
                : name.equals(binding.name()) || binding.name().equals(Binding.WILDCARD);
    }

    private static boolean accepts(byte wanted, byte code) {
        return wanted == ANY || wanted == code;
    }

    private static boolean accepts(@Nullable String wanted, String text) {
        return wanted == null || wanted.equals(text);
    }
}
