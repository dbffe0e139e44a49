/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.groups;

import io.quorate.kafka.topics.Brokers;
import io.quorate.kafka.wire.Request;
import io.quorate.node.api.GroupApi.Location;
import io.quorate.node.api.Refusal;
import io.quorate.node.door.access.Actions;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves FindCoordinator. The node creates the groups' topic for the first request, and waits for an election. */
final class FindCoordinator {
    private static final Logger LOG = LoggerFactory.getLogger(FindCoordinator.class);
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final int NEWEST_OF_KAFKAJS = 2;
    private static final long WARNING_INTERVAL_MILLIS = 60_000;

    private static final String NO_TRANSACTIONS = "Quorate has no transactions, so no user may begin one; remove"
            + " transactional.id from the producer (idempotence works), or let the application process at least once";

    /** From this version on, a request has several keys. */
    private static final int BATCHES = 4;

    private final Brokers brokers;
    private long nextWarningMillis;

    FindCoordinator(Brokers brokers) {
        this.brokers = brokers;
    }

    void serve(Request<FindCoordinatorRequestData> request) {
        FindCoordinatorRequestData body = request.body();
        boolean batched = request.version() >= BATCHES;
        GroupAdministration.<Coordinator>forEachGroup(
                request,
                batched ? body.coordinatorKeys() : List.of(body.key()),
                (key, done) -> find(request, key, done),
                FindCoordinator::refused,
                found -> request.answer(
                        batched ? new FindCoordinatorResponseData().setCoordinators(found) : single(found.get(0))));
    }

    private void find(Request<FindCoordinatorRequestData> request, String key, Consumer<Coordinator> done) {
        if (request.body().keyType() == TRANSACTION) {
            done.accept(refuseTransactions(request, key));
            return;
        }
        if (request.body().keyType() != GROUP) {
            done.accept(refused(key, Errors.INVALID_REQUEST, "Quorate has coordinators only for consumer groups"));
            return;
        }
        request.<Location>enter(
                Actions.findCoordinator(key),
                (grant, answer) -> grant.groups().orRefuse(answer, groups -> groups.findCoordinator(key, answer)),
                result -> result.ifOkOrElse(
                        location -> done.accept(at(key, location.nodeId())),
                        refusal -> done.accept(refused(key, refusal))));
    }

    /**
     * librdkafka retries all errors but these two. Java shows the text only with the cluster's error. KafkaJS, which
     * asks in an older version, shows only an error's name, so the log has the text too.
     */
    private Coordinator refuseTransactions(Request<?> request, String key) {
        long nowMillis = request.connection().door().timeMillis();
        if (nowMillis >= nextWarningMillis) {
            nextWarningMillis = nowMillis + WARNING_INTERVAL_MILLIS;
            LOG.warn(
                    "the Kafka client at {} is refused: {}",
                    request.connection().origin().connection(),
                    NO_TRANSACTIONS);
        }
        Errors error = request.version() <= NEWEST_OF_KAFKAJS
                ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                : Errors.CLUSTER_AUTHORIZATION_FAILED;
        return refused(key, error, NO_TRANSACTIONS);
    }

    private Coordinator at(String group, int nodeId) {
        Brokers.Broker target = brokers.of(nodeId).orElse(null);
        if (target == null) {
            return refused(
                    group,
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    "node " + nodeId + " coordinates the group, but has no port for Kafka's clients;"
                            + " set kafka.listen on every node");
        }
        return new Coordinator()
                .setKey(group)
                .setNodeId(nodeId)
                .setHost(target.host())
                .setPort(target.port())
                .setErrorMessage(null);
    }

    /** Clients repeat this request only after COORDINATOR_NOT_AVAILABLE. */
    private static Coordinator refused(String key, Refusal refusal) {
        Errors error = ClassicErrors.of(refusal);
        return refused(
                key, error == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_NOT_AVAILABLE : error, refusal.message());
    }

    private static Coordinator refused(String key, Errors error, String message) {
        return new Coordinator()
                .setKey(key)
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }

    private static FindCoordinatorResponseData single(Coordinator found) {
        return new FindCoordinatorResponseData()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }
}
