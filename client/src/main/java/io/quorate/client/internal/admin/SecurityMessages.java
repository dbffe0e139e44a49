/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.internal.admin;

import io.quorate.client.QuorateException;
import io.quorate.client.QuorateException.Outcome;
import io.quorate.client.internal.net.Arguments;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin.CallerInfo;
import io.quorate.client.security.SecurityAdmin.Mode;
import io.quorate.client.security.SecurityAdmin.TokenInfo;
import io.quorate.client.security.SecurityAdmin.UserInfo;
import io.quorate.client.security.SecurityAdmin.Verdict;
import io.quorate.v1.Acl;
import io.quorate.v1.AclOperation;
import io.quorate.v1.CheckAccessResponse;
import io.quorate.v1.ResourceKind;
import io.quorate.v1.SecurityMode;
import io.quorate.v1.Token;
import io.quorate.v1.User;
import io.quorate.v1.WhoAmIResponse;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Translates between the messages of the security service and the public types. */
final class SecurityMessages {
    private static final String MODE = "SECURITY_MODE_";
    private static final String OPERATION = "ACL_OPERATION_";
    private static final String KIND = "RESOURCE_KIND_";

    private SecurityMessages() {}

    static UserInfo user(User user) {
        return new UserInfo(
                user.getName(),
                user.getDisabled(),
                user.getAdministrator(),
                user.getPasswords(),
                List.copyOf(user.getSansList()));
    }

    static TokenInfo token(Token token) {
        return new TokenInfo(
                token.getId(),
                token.getUser(),
                token.getDescription(),
                Instant.ofEpochMilli(token.getCreatedMs()),
                Instant.ofEpochMilli(token.getExpiresMs()));
    }

    static CallerInfo caller(WhoAmIResponse answer) {
        return new CallerInfo(
                answer.hasUser() ? Optional.of(user(answer.getUser())) : Optional.empty(),
                known(Mode.values(), MODE, answer.getMode()),
                quota(answer.getQuota()),
                answer.getAclsList().stream().map(SecurityMessages::rule).toList());
    }

    static Verdict verdict(CheckAccessResponse answer) {
        return new Verdict(
                answer.getUser(),
                answer.getAllowed(),
                answer.hasAcl() ? Optional.of(rule(answer.getAcl())) : Optional.empty(),
                answer.getExplanation(),
                known(Mode.values(), MODE, answer.getMode()));
    }

    static Rule rule(Acl acl) {
        return new Rule(
                acl.getPrincipal(),
                known(Operation.values(), OPERATION, acl.getOperation()),
                new Resource(
                        known(Resource.Kind.values(), KIND, acl.getResourceKind()), acl.getName(), acl.getPrefix()),
                acl.getDeny());
    }

    static Quota quota(io.quorate.v1.Quota quota) {
        return new Quota(
                limit(quota.getWriteBytesPerSecond()),
                limit(quota.getReadBytesPerSecond()),
                limit(quota.getRequestsPerSecond()),
                limit(quota.getConnections()));
    }

    private static OptionalLong limit(long value) {
        return value == 0 ? OptionalLong.empty() : OptionalLong.of(value);
    }

    /** A guess would show a right as another one than it is. */
    private static <E extends Enum<E>> E known(E[] values, String prefix, Enum<?> received) {
        return Stream.of(values)
                .filter(value -> received.name().equals(prefix + value.name()))
                .findFirst()
                .orElseThrow(() -> new QuorateException(
                        "INTERNAL",
                        "the cluster uses a value of "
                                + received.getDeclaringClass().getSimpleName()
                                + " that this client does not know; upgrade the client",
                        false,
                        Outcome.NOT_APPLIED,
                        null));
    }

    static SecurityMode toWire(Mode mode) {
        return SecurityMode.valueOf(MODE + mode.name());
    }

    static AclOperation toWire(Operation operation) {
        return AclOperation.valueOf(OPERATION + operation.name());
    }

    static ResourceKind toWire(Resource.Kind kind) {
        return ResourceKind.valueOf(KIND + kind.name());
    }

    static List<Acl> toWire(List<Rule> rules) {
        return rules.stream()
                .map(rule -> Acl.newBuilder()
                        .setPrincipal(rule.principal())
                        .setOperation(toWire(rule.operation()))
                        .setResourceKind(toWire(rule.resource().kind()))
                        .setName(rule.resource().name())
                        .setPrefix(rule.resource().prefix())
                        .setDeny(rule.denies())
                        .build())
                .toList();
    }

    static io.quorate.v1.Quota toWire(String principal, Quota quota) {
        io.quorate.v1.Quota.Builder message = io.quorate.v1.Quota.newBuilder().setPrincipal(principal);
        checked("writeBytesPerSecond", quota.writeBytesPerSecond()).ifPresent(message::setWriteBytesPerSecond);
        checked("readBytesPerSecond", quota.readBytesPerSecond()).ifPresent(message::setReadBytesPerSecond);
        checked("requestsPerSecond", quota.requestsPerSecond()).ifPresent(message::setRequestsPerSecond);
        checked("connections", quota.connections()).ifPresent(message::setConnections);
        return message.build();
    }

    private static OptionalLong checked(String name, OptionalLong limit) {
        Arguments.requireNotNegative(name, limit.orElse(0));
        return limit;
    }
}
