/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.protocol.http;

import io.quorate.node.protocol.http.Route.Kind;
import io.quorate.node.protocol.http.json.Shape;
import io.quorate.v1.AppendTopicRequest;
import io.quorate.v1.AppendTopicResponse;
import io.quorate.v1.ClusterServiceGrpc;
import io.quorate.v1.DeleteKeyRequest;
import io.quorate.v1.DeleteKeyResponse;
import io.quorate.v1.GroupServiceGrpc;
import io.quorate.v1.InspectionServiceGrpc;
import io.quorate.v1.IssuerServiceGrpc;
import io.quorate.v1.LogServiceGrpc;
import io.quorate.v1.NamespaceServiceGrpc;
import io.quorate.v1.ReadRecord;
import io.quorate.v1.ReadTopicRequest;
import io.quorate.v1.ReadTopicResponse;
import io.quorate.v1.SearchServiceGrpc;
import io.quorate.v1.SecurityServiceGrpc;
import io.quorate.v1.TopicServiceGrpc;
import io.quorate.v1.TransactionServiceGrpc;
import java.util.List;
import java.util.stream.Stream;

/** The HTTP API. Routing and the OpenAPI description both come from this table. */
final class Routes {
    private static final String TOPIC = "/v1/topics/{topic}";
    private static final String PARTITION = TOPIC + "/partitions/{partition}";
    private static final String NAMESPACE = "/v1/namespaces/{prefix}";
    private static final String GROUP = "/v1/groups/{group}";
    private static final String TRANSACTION = "/v1/transactions/{transactionalId}";
    private static final String USER = "/v1/users/{user}";

    static final List<Route> ALL = Stream.of(
                    log(),
                    topics(),
                    namespaces(),
                    groups(),
                    transactions(),
                    cluster(),
                    inspection(),
                    logins(),
                    rights())
            .flatMap(List::stream)
            .toList();

    private Routes() {}

    private static List<Route> log() {
        return List.of(
                Route.of("POST", TOPIC + "/records", LogServiceGrpc.getAppendMethod(), "Append records by their keys")
                        .as("AppendTopic", Kind.TOPIC_APPEND)
                        .withMessages(
                                AppendTopicRequest.getDefaultInstance(), AppendTopicResponse.getDefaultInstance()),
                Route.of("GET", TOPIC + "/records", LogServiceGrpc.getReadMethod(), "Read or follow all partitions")
                        .as("ReadTopic", Kind.TOPIC_READ)
                        .withMessages(ReadTopicRequest.getDefaultInstance(), ReadTopicResponse.getDefaultInstance()),
                Route.of(
                                "POST",
                                PARTITION + "/records",
                                LogServiceGrpc.getAppendMethod(),
                                "Append records, all or none")
                        .as("Append", Kind.APPEND)
                        .withInput(shape -> shape.without("batch").inlining("records"))
                        .withOutput(shape -> shape.inlining("result").without("requestId")),
                read("/records", "Read records as JSON lines").as("Read", Kind.LINES),
                read("/follow", "Follow the log as server-sent events").as("Follow", Kind.EVENTS),
                Route.of(
                                "GET",
                                PARTITION + "/tail",
                                LogServiceGrpc.getGetTailMethod(),
                                "Get the start and end of the log")
                        .withOutput(shape -> shape.without("maxBatchVersion")),
                Route.of(
                        "GET",
                        PARTITION + "/offset",
                        LogServiceGrpc.getFindOffsetMethod(),
                        "Find the offset of a time"),
                value("/keys/{key}", "Get the latest value of a key"),
                value("/keys", "Get the latest value of a key of any bytes").as("GetValueByQuery", Kind.UNARY),
                deletion("/keys/{key}", "DeleteKey", "Delete a key in all partitions"),
                deletion("/keys", "DeleteKeyByQuery", "Delete a key of any bytes in all partitions"),
                Route.of("POST", PARTITION + "/trim", LogServiceGrpc.getTrimMethod(), "Delete the oldest records"),
                Route.of("GET", TOPIC + "/search", SearchServiceGrpc.getSearchMethod(), "Find records, page by page"));
    }

    private static Route value(String path, String summary) {
        return Route.of("GET", TOPIC + path, LogServiceGrpc.getGetValueMethod(), summary);
    }

    private static Route deletion(String path, String name, String summary) {
        return Route.of("DELETE", TOPIC + path, LogServiceGrpc.getGetValueMethod(), summary)
                .as(name, Kind.KEY_DELETION)
                .withMessages(DeleteKeyRequest.getDefaultInstance(), DeleteKeyResponse.getDefaultInstance());
    }

    private static Route read(String path, String summary) {
        return Route.of("GET", PARTITION + path, LogServiceGrpc.getReadMethod(), summary)
                .withInput(shape -> shape.without("follow")
                        .without("plain")
                        .without("maxBatchVersion")
                        .without("acceptsHoles"))
                .withOutput(shape -> Shape.of(ReadRecord.getDescriptor()));
    }

    private static List<Route> topics() {
        return List.of(
                Route.of("GET", "/v1/topics", TopicServiceGrpc.getListTopicsMethod(), "List the topics"),
                Route.of("POST", "/v1/topics", TopicServiceGrpc.getCreateTopicMethod(), "Create a topic"),
                Route.of("GET", TOPIC, TopicServiceGrpc.getDescribeTopicMethod(), "Describe a topic"),
                Route.of("PATCH", TOPIC, TopicServiceGrpc.getAlterTopicMethod(), "Change settings or add partitions"),
                Route.of("DELETE", TOPIC, TopicServiceGrpc.getDeleteTopicMethod(), "Delete a topic"),
                Route.of(
                        "POST",
                        TOPIC + "/restore",
                        TopicServiceGrpc.getRestoreTopicMethod(),
                        "Restore a topic from the archive"));
    }

    private static List<Route> namespaces() {
        return List.of(
                Route.of(
                        "GET", "/v1/namespaces", NamespaceServiceGrpc.getListNamespacesMethod(), "List the namespaces"),
                Route.of(
                        "POST",
                        "/v1/namespaces",
                        NamespaceServiceGrpc.getCreateNamespaceMethod(),
                        "Create a namespace"),
                Route.of("GET", NAMESPACE, NamespaceServiceGrpc.getDescribeNamespaceMethod(), "Get limits and usage"),
                Route.of("PATCH", NAMESPACE, NamespaceServiceGrpc.getAlterNamespaceMethod(), "Change a namespace"),
                Route.of("DELETE", NAMESPACE, NamespaceServiceGrpc.getDeleteNamespaceMethod(), "Delete a namespace"));
    }

    private static List<Route> groups() {
        return List.of(
                Route.of("GET", "/v1/groups", GroupServiceGrpc.getListGroupsMethod(), "List the consumer groups"),
                Route.of("GET", GROUP, GroupServiceGrpc.getDescribeGroupMethod(), "Get members, owners and lag"),
                Route.of("DELETE", GROUP, GroupServiceGrpc.getDeleteGroupMethod(), "Delete a group without members"),
                Route.of("GET", GROUP + "/offsets", GroupServiceGrpc.getGetOffsetsMethod(), "Get offsets and lag"),
                Route.of("POST", GROUP + "/offsets", GroupServiceGrpc.getCommitMethod(), "Commit offsets"),
                Route.of(
                        "DELETE",
                        GROUP + "/offsets",
                        GroupServiceGrpc.getDeleteOffsetsMethod(),
                        "Delete the offsets in topics that no member reads"),
                Route.of("POST", GROUP + "/reset", GroupServiceGrpc.getResetMethod(), "Move offsets forwards or back"),
                Route.of(
                        "POST",
                        GROUP + "/leave",
                        GroupServiceGrpc.getLeaveMethod(),
                        "Remove a member that has stopped"),
                Route.of(
                        "GET",
                        GROUP + "/coordinator",
                        GroupServiceGrpc.getFindCoordinatorMethod(),
                        "Find the group's coordinator"));
    }

    private static List<Route> transactions() {
        return List.of(
                Route.of(
                        "GET",
                        "/v1/transactions",
                        TransactionServiceGrpc.getListTransactionsMethod(),
                        "List the transactional ids"),
                Route.of(
                        "GET",
                        TRANSACTION,
                        TransactionServiceGrpc.getDescribeTransactionMethod(),
                        "Get the open or last transaction of an id"),
                Route.of(
                        "POST",
                        TRANSACTION + "/abort",
                        TransactionServiceGrpc.getAbortTransactionMethod(),
                        "Abort an open transaction"));
    }

    private static List<Route> cluster() {
        return List.of(
                Route.of("GET", "/v1/cluster", ClusterServiceGrpc.getDescribeClusterMethod(), "Describe the cluster"),
                Route.of(
                        "GET",
                        "/v1/cluster/events",
                        ClusterServiceGrpc.getListEventsMethod(),
                        "List this node's events"),
                Route.of(
                        "POST",
                        "/v1/cluster/changes",
                        ClusterServiceGrpc.getChangeClusterMethod(),
                        "Change nodes or move replicas"),
                Route.of(
                        "POST",
                        PARTITION + "/accept-loss",
                        ClusterServiceGrpc.getAcceptLossMethod(),
                        "Give up this node's damaged records"));
    }

    private static List<Route> inspection() {
        return List.of(
                Route.of(
                        "GET",
                        "/v1/cluster/status",
                        InspectionServiceGrpc.getGetStatusMethod(),
                        "Get the health of the whole cluster"),
                Route.of(
                        "GET",
                        "/v1/explain",
                        InspectionServiceGrpc.getExplainMethod(),
                        "Explain what is wrong, and what helps"),
                Route.of(
                        "GET",
                        "/v1/summaries/topics",
                        InspectionServiceGrpc.getListTopicSummariesMethod(),
                        "List topics with size, rate and health"),
                Route.of(
                        "GET",
                        "/v1/summaries/partitions",
                        InspectionServiceGrpc.getListPartitionSummariesMethod(),
                        "List partitions, the worst first"),
                Route.of(
                        "GET",
                        "/v1/summaries/groups",
                        InspectionServiceGrpc.getListGroupSummariesMethod(),
                        "List consumer groups with their lag"),
                Route.of(
                        "GET",
                        PARTITION + "/replicas",
                        InspectionServiceGrpc.getListReplicasMethod(),
                        "Get all replicas of a partition"),
                Route.of(
                        "GET",
                        PARTITION + "/generations",
                        InspectionServiceGrpc.getListGenerationsMethod(),
                        "List who led a partition when"),
                Route.of(
                        "GET",
                        GROUP + "/lag",
                        InspectionServiceGrpc.getGetGroupLagMethod(),
                        "Get the lag in records and in time"),
                Route.of(
                        "GET",
                        "/v1/nodes/{nodeId}/config",
                        InspectionServiceGrpc.getGetNodeConfigMethod(),
                        "Get a node's settings and their sources"),
                Route.of(
                        "GET",
                        "/v1/nodes/{nodeId}/can-stop",
                        InspectionServiceGrpc.getCheckStopMethod(),
                        "Check whether a node can stop"),
                Route.of(
                        "GET",
                        "/v1/events",
                        InspectionServiceGrpc.getListClusterEventsMethod(),
                        "List the events of all nodes"),
                Route.of(
                                "GET",
                                "/v1/watch",
                                InspectionServiceGrpc.getWatchClusterMethod(),
                                "Watch the cluster as server-sent events")
                        .as("WatchCluster", Kind.WATCH),
                Route.of(
                        "GET",
                        "/v1/history",
                        InspectionServiceGrpc.getGetHistoryMethod(),
                        "Get the figures of the last six hours"),
                Route.of(
                        "GET",
                        "/v1/process",
                        InspectionServiceGrpc.getGetProcessReportMethod(),
                        "Get this node's part of a support bundle"));
    }

    private static List<Route> logins() {
        return List.of(
                Route.of("GET", "/v1/whoami", SecurityServiceGrpc.getWhoAmIMethod(), "Get your user, rights and quota"),
                Route.of("GET", "/v1/users", SecurityServiceGrpc.getListUsersMethod(), "List the users"),
                Route.of("POST", "/v1/users", SecurityServiceGrpc.getCreateUserMethod(), "Create a user"),
                Route.of("PATCH", USER, SecurityServiceGrpc.getAlterUserMethod(), "Change or disable a user"),
                Route.of("DELETE", USER, SecurityServiceGrpc.getDeleteUserMethod(), "Delete a user"),
                Route.of("POST", USER + "/password", SecurityServiceGrpc.getSetPasswordMethod(), "Set a password"),
                Route.of(
                        "POST",
                        USER + "/scram",
                        SecurityServiceGrpc.getSetScramRecordMethod(),
                        "Set or remove a record of SCRAM"),
                Route.of("GET", "/v1/tokens", SecurityServiceGrpc.getListTokensMethod(), "List the tokens"),
                Route.of("POST", "/v1/tokens", SecurityServiceGrpc.getCreateTokenMethod(), "Create a token"),
                Route.of("DELETE", "/v1/tokens/{id}", SecurityServiceGrpc.getRevokeTokenMethod(), "Revoke a token"),
                Route.of(
                        "GET",
                        "/v1/issuers",
                        IssuerServiceGrpc.getListIssuersMethod(),
                        "List the issuers of OpenID Connect"),
                Route.of("POST", "/v1/issuers", IssuerServiceGrpc.getAddIssuerMethod(), "Add an issuer"),
                Route.of("PATCH", "/v1/issuers/{name}", IssuerServiceGrpc.getAlterIssuerMethod(), "Change an issuer"),
                Route.of("DELETE", "/v1/issuers/{name}", IssuerServiceGrpc.getRemoveIssuerMethod(), "Remove an issuer"),
                Route.of(
                        "GET",
                        "/v1/login-issuers",
                        IssuerServiceGrpc.getListLoginIssuersMethod(),
                        "Find where people log in"));
    }

    private static List<Route> rights() {
        return List.of(
                Route.of("GET", "/v1/acls", SecurityServiceGrpc.getListAclsMethod(), "List the rules"),
                Route.of("POST", "/v1/acls", SecurityServiceGrpc.getAddAclsMethod(), "Add rules"),
                Route.of("POST", "/v1/acls/remove", SecurityServiceGrpc.getRemoveAclsMethod(), "Remove rules"),
                Route.of("GET", "/v1/acls/check", SecurityServiceGrpc.getCheckAccessMethod(), "Explain a decision"),
                Route.of("GET", "/v1/quotas", SecurityServiceGrpc.getListQuotasMethod(), "List the quotas"),
                Route.of("POST", "/v1/quotas", SecurityServiceGrpc.getSetQuotaMethod(), "Set a quota")
                        .withInput(shape -> shape.inlining("quota")),
                Route.of(
                        "POST",
                        "/v1/security",
                        SecurityServiceGrpc.getSetSecurityModeMethod(),
                        "Switch security on or off"));
    }
}
