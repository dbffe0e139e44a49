/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.security;

import io.quorate.kafka.wire.Request;
import io.quorate.kafka.wire.Steps;
import io.quorate.node.cluster.security.Quota;
import io.quorate.node.cluster.security.User;
import io.quorate.node.door.access.Actions;
import io.quorate.node.protocol.port.Protocol;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.SetQuotaRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;

/**
 * Serves DescribeClientQuotas and AlterClientQuotas with the byte rates of users. Kafka's default user is the principal
 * {@link User#EVERY}. Event loop only.
 */
record ClientQuotas(Protocol.Host host) {
    private static final String USER = "user";
    private static final Set<String> ENTITY_TYPES = Set.of(USER, "client-id", "ip");
    static final String WRITE_RATE = "producer_byte_rate";
    static final String READ_RATE = "consumer_byte_rate";
    private static final byte MATCH_NAME = 0;
    private static final byte MATCH_DEFAULT = 1;
    private static final byte MATCH_ANY = 2;

    void describe(Request<DescribeClientQuotasRequestData> request) {
        Consumer<Failure> refuse = failure -> request.answer(new DescribeClientQuotasResponseData()
                .setErrorCode(failure.code())
                .setErrorMessage(failure.message())
                .setEntries(null));
        AccessRequest.open(
                host,
                request,
                Actions.LIST_QUOTAS.named("DescribeClientQuotas"),
                access -> flawOf(request.body().components())
                        .ifPresentOrElse(refuse, () -> request.answer(described(access, request.body()))),
                refuse);
    }

    private static Optional<Failure> flawOf(List<ComponentData> filter) {
        boolean known = filter.stream()
                .allMatch(part -> ENTITY_TYPES.contains(part.entityType())
                        && part.matchType() >= MATCH_NAME
                        && part.matchType() <= MATCH_ANY);
        return known
                        && filter.stream()
                                        .map(ComponentData::entityType)
                                        .distinct()
                                        .count()
                                == filter.size()
                ? Optional.empty()
                : Optional.of(Failure.invalid(
                        "a filter names each of user, client-id and ip at most once, with a match type of 0 to 2"));
    }

    private static DescribeClientQuotasResponseData described(
            AccessRequest access, DescribeClientQuotasRequestData filter) {
        List<EntryData> entries = new ArrayList<>();
        access.state().quotas().forEach((principal, quota) -> {
            List<ValueData> values = valuesOf(quota);
            if (!values.isEmpty() && matches(filter, principal)) {
                EntityData user = new EntityData()
                        .setEntityType(USER)
                        .setEntityName(principal.equals(User.EVERY) ? null : Binding.kafkaNameOf(principal));
                entries.add(new EntryData().setEntity(List.of(user)).setValues(values));
            }
        });
        return new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(entries);
    }

    private static List<ValueData> valuesOf(Quota quota) {
        return Stream.of(
                        new ValueData().setKey(WRITE_RATE).setValue((double) quota.writeBytesPerSecond()),
                        new ValueData().setKey(READ_RATE).setValue((double) quota.readBytesPerSecond()))
                .filter(limit -> limit.value() > 0)
                .toList();
    }

    /** A strict filter leaves out the entities with a part that it does not name. */
    private static boolean matches(DescribeClientQuotasRequestData filter, String principal) {
        boolean isDefault = principal.equals(User.EVERY);
        return !(filter.strict() && filter.components().isEmpty())
                && filter.components().stream()
                        .allMatch(part -> part.entityType().equals(USER)
                                && switch (part.matchType()) {
                                    case MATCH_NAME ->
                                        !isDefault
                                                && Binding.kafkaNameOf(principal)
                                                        .equals(part.match());
                                    case MATCH_DEFAULT -> isDefault;
                                    default -> true;
                                });
    }

    void alter(Request<AlterClientQuotasRequestData> request) {
        AlterClientQuotasResponseData response = new AlterClientQuotasResponseData();
        List<AlterClientQuotasRequestData.EntryData> entries = request.body().entries();
        AccessRequest.openToChange(
                host,
                request,
                Actions.PLAN_QUOTAS,
                access -> Steps.inTurn(
                        access.request,
                        entries,
                        (entry, next) -> alter(access, entry, request.body().validateOnly(), outcome -> {
                            response.entries().add(resultOf(entry, outcome));
                            next.run();
                        }),
                        () -> request.answer(response)),
                failure -> {
                    entries.forEach(entry -> response.entries().add(resultOf(entry, Optional.of(failure))));
                    request.answer(response);
                });
    }

    private static void alter(
            AccessRequest access,
            AlterClientQuotasRequestData.EntryData entry,
            boolean validateOnly,
            Consumer<Optional<Failure>> then) {
        Optional<Failure> flaw = flawOfEntity(entry.entity()).or(() -> flawOfLimits(entry.ops()));
        if (flaw.isPresent() || validateOnly) {
            then.accept(flaw);
            return;
        }
        String principal = Binding.userNamed(
                Objects.requireNonNullElse(entry.entity().get(0).entityName(), User.EVERY));
        boolean unknown =
                !principal.equals(User.EVERY) && access.state().user(principal).isEmpty();
        if (unknown && entry.ops().stream().allMatch(OpData::remove)) {
            then.accept(Optional.empty());
            return;
        }
        SetQuotaRequest.Builder change = SetQuotaRequest.newBuilder();
        change.getQuotaBuilder().setPrincipal(principal);
        for (OpData limit : entry.ops()) {
            long bytesPerSecond = limit.remove() ? 0 : (long) limit.value();
            if (limit.key().equals(WRITE_RATE)) {
                change.getQuotaBuilder().setWriteBytesPerSecond(bytesPerSecond);
            } else if (limit.key().equals(READ_RATE)) {
                change.getQuotaBuilder().setReadBytesPerSecond(bytesPerSecond);
            }
        }
        access.changeFor(principal, SecurityServiceGrpc.getSetQuotaMethod(), change.build(), then);
    }

    static Optional<Failure> flawOfEntity(List<AlterClientQuotasRequestData.EntityData> entity) {
        if (entity.size() != 1 || !entity.get(0).entityType().equals(USER)) {
            return Optional.of(
                    Failure.invalid("a quota belongs to a user or to the default user; leave out client-id and ip"));
        }
        String name = entity.get(0).entityName();
        return name == null
                ? Optional.empty()
                : User.flawOfName(Binding.userNamed(name)).map(Failure::invalid);
    }

    /** Tools remove all of Kafka's keys when they drop a quota, so removing any key is allowed. */
    private static Optional<Failure> flawOfLimits(List<OpData> limits) {
        if (limits.stream().map(OpData::key).distinct().count() < limits.size()) {
            return Optional.of(Failure.invalid("the change names a key more than once"));
        }
        return limits.stream()
                .filter(limit -> !limit.remove())
                .flatMap(limit -> flawOfLimit(limit).stream())
                .findFirst()
                .map(Failure::invalid);
    }

    static Optional<String> flawOfLimit(OpData limit) {
        if (!limit.key().equals(WRITE_RATE) && !limit.key().equals(READ_RATE)) {
            return Optional.of("only " + WRITE_RATE + " and " + READ_RATE
                    + " can be set here; 'quorate quota set' also limits requests and connections");
        }
        double value = limit.value();
        return value >= 1 && value <= Quota.MAX_LIMIT && value == Math.rint(value)
                ? Optional.empty()
                : Optional.of(limit.key() + " is a whole number of 1 to " + Quota.MAX_LIMIT + ", not " + value);
    }

    private static AlterClientQuotasResponseData.EntryData resultOf(
            AlterClientQuotasRequestData.EntryData entry, Optional<Failure> outcome) {
        return new AlterClientQuotasResponseData.EntryData()
                .setErrorCode(outcome.map(Failure::code).orElse((short) 0))
                .setErrorMessage(outcome.map(Failure::message).orElse(null))
                .setEntity(entry.entity().stream()
                        .map(part -> new AlterClientQuotasResponseData.EntityData()
                                .setEntityType(part.entityType())
                                .setEntityName(part.entityName()))
                        .toList());
    }
}
