/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.node.api.Refusal;
import io.quorate.node.api.Result;
import io.quorate.node.cluster.security.ForeignName;
import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Resource;
import io.quorate.node.cluster.security.Rule;
import io.quorate.node.door.access.RuleChecks;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/** A rule in Kafka's words and codes. Each rule has exactly one binding, so an ACL reads back as it was written. */
record Binding(
        byte resourceType,
        String name,
        byte patternType,
        String principal,
        String host,
        byte operation,
        byte permission) {
    static final byte LITERAL = 3;
    static final byte PREFIXED = 4;

    /** As a literal name and as a host. */
    static final String WILDCARD = "*";

    private static final byte DENY = 2;
    private static final byte ALLOW = 3;
    private static final String CLUSTER_NAME = "kafka-cluster";
    private static final String USER = "User:";

    static Binding of(Rule rule) {
        Resource resource = rule.resource();
        boolean all = rule.prefix() && resource.name().isEmpty();
        String name = all ? WILDCARD : resource.name();
        return new Binding(
                codeOf(resource.kind()),
                resource.kind() == Resource.Kind.CLUSTER ? CLUSTER_NAME : name,
                rule.prefix() && !all ? PREFIXED : LITERAL,
                USER + kafkaNameOf(rule.principal()),
                WILDCARD,
                codeOf(rule.operation()),
                rule.deny() ? DENY : ALLOW);
    }

    /** Kafka's name for the user of a certificate is the bare subject. */
    static String kafkaNameOf(String user) {
        return ForeignName.subjectIn(user).orElse(user);
    }

    /** Every subject has an equals sign, and no local name has one. */
    static String userNamed(String kafkaName) {
        // The role of an issuer may be named after a group in LDAP.
        return kafkaName.contains("=") && !kafkaName.matches("[^=:]+:(user|role):.*")
                ? ForeignName.ofSubject(kafkaName)
                : kafkaName;
    }

    /** Returns the user that a principal names; empty if the type is not that of a user. */
    static Optional<String> userIn(String principal) {
        return principal.startsWith(USER)
                ? Optional.of(userNamed(principal.substring(USER.length())))
                : Optional.empty();
    }

    Result<Rule> toRule() {
        Optional<Resource.Kind> kind = find(Resource.Kind.values(), Binding::codeOf, resourceType);
        Optional<Operation> named = find(Operation.values(), Binding::codeOf, operation);
        Optional<String> user = userIn(principal);
        if (kind.isEmpty()) {
            return invalid("an ACL is about a topic, a group, a transactional id or the cluster, not the resource type "
                    + resourceType);
        }
        if (named.isEmpty()) {
            return invalid(RuleChecks.operationsOn(kind.get()) + "; not Kafka's operation " + operation);
        }
        if (user.isEmpty()) {
            return invalid("a principal is User:NAME, or User:* for every user who has logged in");
        }
        return flawOfPattern(kind.get()).map(Binding::invalid).orElseGet(() -> {
            boolean all = patternType == LITERAL && name.equals(WILDCARD);
            Resource resource = new Resource(kind.get(), all || kind.get() == Resource.Kind.CLUSTER ? "" : name);
            Rule rule = new Rule(user.get(), named.get(), resource, all || patternType == PREFIXED, permission == DENY);
            return RuleChecks.rule(rule).<Result<Rule>>map(Result.Refused::new).orElse(new Result.Ok<>(rule));
        });
    }

    private Optional<String> flawOfPattern(Resource.Kind kind) {
        if (!host.equals(WILDCARD)) {
            return Optional.of("rules apply to all hosts; set the host to *");
        }
        if (permission != ALLOW && permission != DENY) {
            return Optional.of("an ACL allows or denies; the permission type " + permission + " does neither");
        }
        if (name.isEmpty() || (patternType != LITERAL && patternType != PREFIXED)) {
            return Optional.of("an ACL has a literal or prefixed name that is not empty; the literal * means all");
        }
        return kind != Resource.Kind.CLUSTER || (patternType == LITERAL && name.equals(CLUSTER_NAME))
                ? Optional.empty()
                : Optional.of("the cluster has the literal name " + CLUSTER_NAME);
    }

    private static Result<Rule> invalid(String why) {
        return new Result.Refused<>(Refusal.of(Refusal.Reason.INVALID_ARGUMENT, why));
    }

    private static <E> Optional<E> find(E[] values, Function<E, Byte> codeOf, byte code) {
        return Stream.of(values).filter(value -> codeOf.apply(value) == code).findFirst();
    }

    private static byte codeOf(Resource.Kind kind) {
        return switch (kind) {
            case TOPIC -> 2;
            case GROUP -> 3;
            case CLUSTER -> 4;
            case TRANSACTION -> 5;
        };
    }

    private static byte codeOf(Operation operation) {
        return switch (operation) {
            case ALL -> 2;
            case READ -> 3;
            case WRITE -> 4;
            case CREATE -> 5;
            case DELETE -> 6;
            case ALTER -> 7;
            case DESCRIBE -> 8;
            case DESCRIBE_CONFIGS -> 10;
            case ALTER_CONFIGS -> 11;
            case IDEMPOTENT_WRITE -> 12;
        };
    }
}
