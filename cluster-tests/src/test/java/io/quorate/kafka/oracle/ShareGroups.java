/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static io.quorate.kafka.Shares.ACCEPT;
import static io.quorate.kafka.Shares.REJECT;
import static io.quorate.kafka.Shares.RELEASE;
import static io.quorate.kafka.Shares.RENEW;

import io.quorate.kafka.Shares;
import io.quorate.kafka.Shares.Ack;
import io.quorate.kafka.oracle.Configs.Edit;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A member of a share group joins, fetches, acknowledges and leaves. An operator sets the group up, resets it and deletes it. */
final class ShareGroups implements Story {
    private static final String ORDERS = "orders";
    private static final int WAIT_MILLIS = 20_000;

    @Override
    public void play(Trial trial) {
        new Sequence(trial).play();
    }

    private static final class Sequence {
        private final Trial trial;
        private final Twin client;
        private final Shares member;
        private final Configs configs;

        /** That of the session's next request. */
        private int epoch;

        Sequence(Trial trial) {
            this.trial = trial;
            this.client = trial.connect();
            this.member = new Shares(trial.name(trial.oneOf("g", "a b/größe")), "a");
            this.configs = new Configs(Configs.GROUP, member.group());
        }

        void play() {
            // Kafka is slow to set a group up, so most sequences have none.
            if (trial.turn(5) != 0) {
                trial.shuffle(
                        this::joinByMistake,
                        this::useNoSession,
                        this::look,
                        () -> ask(side -> member.deleteOffsets(ORDERS)));
                set(
                        trial.oneOf(
                                "share.delivery.count.limit",
                                "share.auto.offset.reset",
                                "errors.deadletterqueue.copy.record.enable",
                                "odd"),
                        trial.oneOf("3", "true", "by_duration:PT1H"));
                client.ask(4, configs.describe(null), DescribeConfigsResponseData.class);
                return;
            }
            Names.create(client, ORDERS, 1);
            MemoryRecords batch = MemoryRecords.withRecords(
                    Compression.NONE,
                    IntStream.range(0, 6)
                            .mapToObj(at -> new SimpleRecord(1, new byte[] {(byte) at}))
                            .toArray(SimpleRecord[]::new));
            ask(side -> Log.produce(List.of(Log.batchFor(side, new Log.Place(ORDERS, 0), batch))));
            set("share.auto.offset.reset", "earliest");
            // Kafka has no back-off, and no setting for it.
            client.onEachSide((side, raw) -> {
                if (!side.isKafka()) {
                    raw.call(
                            configs.edit(List.of(new Edit("queue.backoff.ms", Configs.SET, "0"))), 1, ApiMessage.class);
                }
            });
            join();
            work();
            // A silent member would have lost its partitions.
            join();
            look();
            trial.shuffle(
                    () -> ask(side -> member.reset(ORDERS, 0, 0)),
                    () -> ask(side -> member.deleteOffsets(ORDERS)),
                    this::delete);
            ask(side -> member.heartbeat(-1));
            administer();
        }

        private void join() {
            client.askUntil(
                    1,
                    side -> member.join(ORDERS, "missing").setRackId("a"),
                    ShareGroupHeartbeatResponseData.class,
                    answer -> answer.assignment() != null
                            && !answer.assignment().topicPartitions().isEmpty());
        }

        private void work() {
            fetch();
            acknowledge(Ack.of(0, 0, ACCEPT), Ack.of(1, 4, RELEASE, REJECT, RELEASE, trial.oneOf(ACCEPT, RELEASE)));
            fetch();
            trial.shuffle(
                    () -> acknowledge(trial.oneOf(Ack.of(2, 2, ACCEPT), Ack.of(0, 0, ACCEPT), Ack.of(9, 9, ACCEPT))),
                    () -> acknowledge(trial.oneOf(
                            Ack.of(3, 1, ACCEPT),
                            Ack.of(1, 1),
                            Ack.of(1, 3, ACCEPT, ACCEPT),
                            Ack.of(1, 1, 9),
                            Ack.of(1, 1, RENEW))),
                    () -> acknowledge(Ack.of(3, 3, ACCEPT), Ack.of(1, 1, ACCEPT)),
                    () -> ask(side -> member.fetch(epoch + 1, side.topicId(ORDERS), 0)),
                    () -> inSession(side -> member.acknowledge(epoch, Side.UNKNOWN_ID, 0, Ack.of(1, 1, ACCEPT))),
                    () -> inSession(side -> member.acknowledge(epoch, side.topicId(ORDERS), 7, Ack.of(1, 1, ACCEPT))));
            client.ask(
                    2,
                    side -> member.acknowledge(epoch, side.topicId(ORDERS), 0, Ack.of(5, 5, RENEW))
                            .setIsRenewAck(true),
                    ApiMessage.class);
            ask(side -> member.acknowledge(-1, side.topicId(ORDERS), 0, Ack.of(1, 1, ACCEPT)));
            // Kafka releases the records of a closed session a moment later, and wakes no fetch for them.
            Shares next = new Shares(member.group(), "b");
            client.askUntil(
                    2,
                    side -> next.fetch(0, side.topicId(ORDERS), 0),
                    ShareFetchResponseData.class,
                    answer -> answer.toString().contains("deliveryCount"));
            ask(side -> next.acknowledge(-1, side.topicId(ORDERS), 0, Ack.of(5, 5, ACCEPT)));
        }

        private void administer() {
            String topic = trial.oneOf(ORDERS, "missing");
            ask(side -> member.reset(topic, 7, 0));
            long offset = trial.oneOf(0, 2, 6);
            ask(side -> member.reset(ORDERS, 0, offset));
            look();
            ask(side -> member.deleteOffsets(topic));
            ask(side -> member.offsets(null));
            delete();
            look();
        }

        private void fetch() {
            inSession(side -> member.fetch(epoch, side.topicId(ORDERS), 0).setMaxWaitMs(WAIT_MILLIS));
        }

        private void acknowledge(Ack... acks) {
            inSession(
                    trial.oneIn(2)
                            ? side -> member.acknowledge(epoch, side.topicId(ORDERS), 0, acks)
                            : side -> member.fetch(epoch, side.topicId(ORDERS), 0, acks)
                                    .setMaxRecords(0));
        }

        private void inSession(Function<Side, ApiMessage> request) {
            ask(request);
            epoch++;
        }

        private void look() {
            ask(side -> member.describe().setIncludeAuthorizedOperations(true));
            String topic = trial.oneOf(null, ORDERS, "missing");
            ask(side -> member.offsets(topic));
            new Groups(trial, client, member.group()).list();
        }

        private void delete() {
            ask(side -> new DeleteGroupsRequestData().setGroupsNames(List.of(member.group())));
        }

        private void set(String name, String value) {
            trial.undoWith(configs.edit(List.of(new Edit(name, Configs.DELETE, null))));
            ask(side -> configs.edit(List.of(new Edit(name, Configs.SET, value))));
        }

        private void joinByMistake() {
            ApiMessage request = trial.oneOf(
                    member.join(),
                    member.heartbeat(0),
                    member.heartbeat(-2),
                    member.heartbeat(-1),
                    member.heartbeat(5),
                    member.join(ORDERS).setGroupId(""),
                    member.join(ORDERS).setMemberId(""),
                    member.join(ORDERS).setRackId(""));
            ask(side -> request);
        }

        private void useNoSession() {
            Ack ack = Ack.of(0, 0, ACCEPT);
            int wrong = trial.oneOf(-1, 0, 3);
            ask(side -> member.fetch(wrong, Side.UNKNOWN_ID, 0, ack));
            ask(side -> member.acknowledge(wrong, Side.UNKNOWN_ID, 0, ack));
            String id = trial.oneOf("b", "", "b".repeat(37));
            ask(side -> member.fetch(0, Side.UNKNOWN_ID, 0).setMemberId(id));
        }

        private void ask(Function<Side, ApiMessage> request) {
            client.ask(
                    trial.version(
                            ApiMessageType.fromApiKey(request.apply(trial.kafka).apiKey())),
                    request,
                    ApiMessage.class);
        }
    }

    @Override
    public Set<String> opaque() {
        return Set.of(
                "ShareGroupHeartbeat memberEpoch",
                "ShareGroupDescribe groups.groupEpoch",
                "ShareGroupDescribe groups.assignmentEpoch",
                "ShareGroupDescribe groups.members.memberEpoch");
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        "members of a share group",
                        d -> d.at("ShareGroupHeartbeat heartbeatIntervalMs") && d.is(5_000, 2_000)),
                Accepted.answer(
                        "members of a share group",
                        d -> d.request() instanceof ShareGroupHeartbeatRequestData beat
                                && d.is(
                                        Errors.GROUP_ID_NOT_FOUND,
                                        beat.memberEpoch() == -1 ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID)),
                Accepted.answer(
                        "the records of a share fetch",
                        d -> d.at("ShareFetch responses.partitions.records")
                                && d.quorate().equals(Difference.ABSENT)
                                && d.earlier().toString().contains("ShareFetch")),
                Accepted.answer(
                        "settings of groups",
                        d -> d.at("DescribeConfigs results.configs")
                                && d.keys().get(0).startsWith(Configs.GROUP + " ")
                                && d.key().matches("(consumer|streams|queue)\\..*|share.assignor.offload.enable")),
                Accepted.answer("the defaults of a share group", d -> switch (d.key()) {
                    case "share.auto.offset.reset" -> d.is("latest", "earliest");
                    case "share.delivery.count.limit" -> d.is(5, 0);
                    case "errors.deadletterqueue.copy.record.enable" -> d.is("false", "true");
                    default -> false;
                }),
                // Sides gives the broker this setting.
                Accepted.answer(
                        "settings of groups",
                        d -> d.key().equals("share.assignment.interval.ms") && (d.is(0, 1_000) || d.is(4, 5))),
                Accepted.answer(
                        "acknowledging a record that the session does not hold",
                        d -> d.quorate().equals("INVALID_RECORD_STATE")
                                && d.request()
                                        .toString()
                                        .contains(
                                                d.kafka().equals("NONE")
                                                        ? "firstOffset=0, lastOffset=0, acknowledgeTypes=[1])]"
                                                        : "firstOffset=9")),
                Accepted.answer(
                        "an unknown topic id in a share session",
                        d -> d.at("ShareFetch errorCode", "ShareAcknowledge errorCode")
                                && d.is(Errors.UNKNOWN_SERVER_ERROR, Errors.NONE)),
                Accepted.answer(
                        "`share.isolation.level`",
                        d -> d.key().equals("share.isolation.level") && d.is("read_uncommitted", "read_committed")));
    }
}
