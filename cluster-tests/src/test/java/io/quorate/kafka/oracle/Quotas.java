/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.ALTER_CLIENT_QUOTAS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_CLIENT_QUOTAS;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntityData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.EntryData;
import org.apache.kafka.common.message.AlterClientQuotasRequestData.OpData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.jspecify.annotations.Nullable;

/** Sets, removes and lists quotas. */
final class Quotas implements Story {
    private static final List<String> RATES = List.of("producer_byte_rate", "consumer_byte_rate");

    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        alter(trial, client, trial.some(() -> usual(trial)));
        describe(trial, client);
        alter(trial, client, trial.some(() -> trial.oneIn(2) ? usual(trial) : odd(trial)));
        describe(trial, client);
        client.ask(
                1,
                new DescribeClientQuotasRequestData()
                        .setComponents(List.of(new ComponentData()
                                .setEntityType("user")
                                .setMatchType((byte) 2)
                                .setMatch(null))),
                DescribeClientQuotasResponseData.class);
    }

    private static EntityData entity(String type, @Nullable String name) {
        return new EntityData().setEntityType(type).setEntityName(name);
    }

    private static EntryData usual(Trial trial) {
        return new EntryData()
                .setEntity(List.of(entity("user", trial.oneOf("ann", "bob", null))))
                .setOps(trial.some(() -> new OpData()
                        .setKey(trial.oneOf(RATES))
                        .setValue(trial.oneOf(1e7, 1e9))
                        .setRemove(trial.oneIn(4))));
    }

    private static EntryData odd(Trial trial) {
        var limit = new OpData().setKey(trial.oneOf(RATES)).setValue(1e7);
        var entry = new EntryData().setEntity(List.of(entity("user", "ann"))).setOps(List.of(limit));
        switch (trial.random.nextInt(4)) {
            case 0 -> limit.setValue(trial.oneOf(0.0, -1.0, 0.5, 1.0, 1024.5, 1e15, 9e18, 1e19, Double.NaN));
            case 1 ->
                limit.setKey(trial.oneOf(
                                "request_percentage",
                                "controller_mutation_rate",
                                "connection_creation_rate",
                                "unknown"))
                        .setRemove(trial.oneIn(2));
            case 2 ->
                entry.setEntity(List.of(entity(
                        "user", trial.oneOf("", "*", "<default>", "Ann", "CN=shop,O=Acme", "a b", "x".repeat(300)))));
            default ->
                entry.setEntity(trial.oneOf(List.of(
                        List.of(),
                        List.of(entity("client-id", "app")),
                        List.of(entity("user", "ann"), entity("client-id", null)),
                        List.of(entity("unknown", "x")))));
        }
        return entry;
    }

    private static void alter(Trial trial, Twin client, List<EntryData> entries) {
        for (EntryData entry : entries) {
            for (OpData limit : entry.ops()) {
                trial.undoWith(new AlterClientQuotasRequestData()
                        .setEntries(List.of(entry.duplicate()
                                .setOps(List.of(limit.duplicate().setRemove(true))))));
            }
        }
        client.ask(
                trial.version(ALTER_CLIENT_QUOTAS),
                new AlterClientQuotasRequestData().setEntries(entries).setValidateOnly(trial.oneIn(6)),
                AlterClientQuotasResponseData.class);
    }

    /** It names something, because Kafka would otherwise list {@link Sides#MARK}. */
    private static void describe(Trial trial, Twin client) {
        List<ComponentData> filter = Stream.generate(() -> new ComponentData()
                        .setEntityType(trial.oneIn(4) ? trial.oneOf("client-id", "unknown", "") : "user")
                        .setMatchType(trial.oneOf(0, 0, 1, 1, 2, 2, 3).byteValue()))
                .limit(trial.oneIn(5) ? 2 : 1)
                .map(part -> part.setMatch(
                        (part.matchType() == 0) != trial.oneIn(8) ? trial.oneOf("ann", "bob", "*", "") : null))
                .toList();
        client.ask(
                trial.version(DESCRIBE_CLIENT_QUOTAS),
                new DescribeClientQuotasRequestData().setComponents(filter).setStrict(trial.oneIn(2)),
                DescribeClientQuotasResponseData.class);
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.effect(
                        "quotas",
                        d -> d.isErrorOf("AlterClientQuotas")
                                && d.is("NONE", "INVALID_REQUEST")
                                && d.message()
                                        .matches(
                                                "only producer_byte_rate.*|a quota belongs to a user.*|.* a whole number of 1 to .*E1\\d")),
                Accepted.effect(
                        "a user twice in a request about passwords or quotas",
                        d -> d.api().equals("AlterClientQuotas")
                                && d.requestRepeats()
                                && (d.isSecondRow() || d.is("INVALID_REQUEST", "NONE"))),
                Accepted.answer(
                        "DescribeClientQuotas with a malformed filter",
                        d -> d.request() instanceof DescribeClientQuotasRequestData asked
                                && d.isError()
                                && d.kafka().matches("INVALID_REQUEST|UNSUPPORTED_VERSION")
                                && asked.components().stream().anyMatch(Quotas::isMalformed)));
    }

    private static boolean isMalformed(ComponentData part) {
        return !part.entityType().matches("user|client-id") || (part.matchType() == 0) == (part.match() == null);
    }
}
