/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.acl.AclPermissionType.DENY;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.kafka.oracle.Configs.Edit;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;

/** Gives a user a few ACLs, and looks at what it may do then. The requests change nothing, so a difference ends no sequence. */
final class Rights implements Story {
    private static final String SETTINGS = "an ACL for `Alter` or `Describe`";
    private static final String MORE = "rights that a request needs";

    private static final String READS_SETTINGS = "DescribeConfigs|ListConfigResources|DescribeClientQuotas";

    private static final int ALWAYS_OR_NEVER = bits(AclOperation.IDEMPOTENT_WRITE, AclOperation.CLUSTER_ACTION);
    private static final int IMPLIED_BITS = ALWAYS_OR_NEVER
            | bits(
                    AclOperation.CREATE,
                    AclOperation.DESCRIBE,
                    AclOperation.DESCRIBE_CONFIGS,
                    AclOperation.ALTER_CONFIGS);

    @Override
    public void play(Trial trial) {
        Twin admin = trial.connect();
        Scram ann = new Scram("ann", ScramMechanism.SCRAM_SHA_256, "secret");
        trial.undoWith(Acls.deleteAll());
        trial.undoWith(new AlterUserScramCredentialsRequestData().setDeletions(List.of(ann.deletion())));
        Names.create(admin, "orders", 1);
        admin.ask(
                0,
                new AlterUserScramCredentialsRequestData().setUpsertions(List.of(ann.upsertion())),
                AlterUserScramCredentialsResponseData.class);
        List<AclCreation> acls = Stream.generate(() -> Acls.usual(trial))
                .limit(trial.oneOf(1, 3, 6))
                .toList();
        admin.ask(3, new CreateAclsRequestData().setCreations(acls), CreateAclsResponseData.class);

        Twin client = trial.connectWithoutLogin();
        assertTrue(ann.logIn(client, 2));
        for (ApiMessage request : requests()) {
            client.ask(request.highestSupportedVersion(), request, ApiMessage.class);
        }
    }

    private static List<ApiMessage> requests() {
        Configs orders = new Configs(Configs.TOPIC, "orders");
        Configs cluster = new Configs(Configs.BROKER, "");
        var create = new CreateTopicsRequestData().setValidateOnly(true);
        create.topics().add(Names.creatable("bills", 1));
        var grow = new CreatePartitionsRequestData().setValidateOnly(true).setTimeoutMs(60_000);
        grow.topics()
                .add(new CreatePartitionsTopic().setName("orders").setCount(2).setAssignments(null));
        var read = new DescribeProducersRequestData();
        read.topics().add(new TopicRequest().setName("orders").setPartitionIndexes(List.of(0)));
        return List.of(
                new MetadataRequestData()
                        .setTopics(null)
                        .setAllowAutoTopicCreation(false)
                        .setIncludeTopicAuthorizedOperations(true),
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName("bills")))
                        .setAllowAutoTopicCreation(false),
                create,
                grow,
                new DeleteTopicsRequestData()
                        .setTopics(List.of(new DeleteTopicState().setName("bills")))
                        .setTimeoutMs(60_000),
                orders.describe(List.of("cleanup.policy")),
                orders.edit(List.of(new Edit("segment.ms", Configs.SET, "600000")))
                        .setValidateOnly(true),
                orders.edit(List.of(new Edit("retention.ms", Configs.SET, "600000")))
                        .setValidateOnly(true),
                cluster.describe(List.of("num.partitions")),
                cluster.edit(List.of()).setValidateOnly(true),
                new ListConfigResourcesRequestData().setResourceTypes(List.of((byte) Configs.BROKER)),
                new DescribeClusterRequestData().setIncludeClusterAuthorizedOperations(true),
                new DescribeLogDirsRequestData(),
                new ElectLeadersRequestData(),
                new AlterPartitionReassignmentsRequestData(),
                new ListPartitionReassignmentsRequestData(),
                Acls.listing(Acls.everything()),
                new DescribeClientQuotasRequestData().setStrict(true),
                new FindCoordinatorRequestData().setKeyType((byte) 0).setCoordinatorKeys(List.of("orders")),
                new FindCoordinatorRequestData().setKeyType((byte) 1).setCoordinatorKeys(List.of("orders")),
                new DeleteGroupsRequestData().setGroupsNames(List.of("orders")),
                read,
                new DescribeUserScramCredentialsRequestData().setUsers(List.of(new UserName().setName("ann"))));
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.answer(
                        SETTINGS,
                        d -> d.api().matches(READS_SETTINGS) && isRefusedOnlyHere(d) && has(d, DENY, "DESCRIBE")),
                Accepted.answer(
                        SETTINGS,
                        d -> d.api().equals("IncrementalAlterConfigs")
                                && (isAllowedOnlyHere(d)
                                        ? has(d, ALLOW, "ALTER")
                                        : isRefusedOnlyHere(d) && has(d, DENY, "ALTER"))),
                Accepted.answer(
                        "`DescribeConfigs`",
                        d -> d.api().matches(READS_SETTINGS) && isAllowedOnlyHere(d) && has(d, ALLOW, ".*")),
                Accepted.answer(
                        "`DescribeConfigs`",
                        d -> d.at("CreateTopics topics.topicConfigErrorCode") && isAllowedOnlyHere(d)),
                Accepted.answer(
                        "`Describe` on a topic",
                        d -> d.api().equals("Metadata")
                                && (isAllowedOnlyHere(d) || d.kafka().equals(Difference.ABSENT))
                                && has(d, ALLOW, "CREATE|.*_CONFIGS")),
                Accepted.answer(
                        SETTINGS,
                        d -> d.field().endsWith("AuthorizedOperations")
                                && has(d, ALLOW, ".*")
                                && (bitsOf(d) & ~IMPLIED_BITS) == 0),
                Accepted.answer(
                        MORE,
                        d -> d.api().matches("DescribeAcls|DescribeClientQuotas|DescribeUserScramCredentials")
                                && isRefusedOnlyHere(d)
                                && d.message().contains("may not alter the cluster")),
                Accepted.answer(
                        MORE,
                        d -> d.api().equals("IncrementalAlterConfigs")
                                && isRefusedOnlyHere(d)
                                && d.message().contains("may not delete")
                                && d.request().toString().contains("retention.ms")),
                Accepted.answer(
                        MORE,
                        d -> d.api().equals("CreateTopics")
                                && isRefusedOnlyHere(d)
                                && (has(d, ALLOW, "ALL") || has(d, DENY, "ALL|CREATE"))),
                Accepted.answer(
                        MORE,
                        d -> d.api().equals("DeleteTopics")
                                && d.is("UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED")),
                Accepted.answer(
                        "the fields beside an error or a missing group: mechanisms, start of the log, users and authorized operations",
                        d -> d.at("DescribeUserScramCredentials results")
                                && d.kafka().contains("CLUSTER_AUTHORIZATION_FAILED")),
                Accepted.answer(
                        "ACLs",
                        d -> d.field().equals("clusterAuthorizedOperations") && (bitsOf(d) & ~ALWAYS_OR_NEVER) == 0));
    }

    private static boolean isAllowedOnlyHere(Difference d) {
        return d.isError()
                && d.kafka().endsWith("_AUTHORIZATION_FAILED")
                && !d.quorate().endsWith("_AUTHORIZATION_FAILED");
    }

    private static boolean isRefusedOnlyHere(Difference d) {
        return d.isError() && d.kafka().equals("NONE") && d.quorate().endsWith("_AUTHORIZATION_FAILED");
    }

    /** Whether the sequence has given the user an ACL for one of these operations. */
    private static boolean has(Difference d, AclPermissionType permission, String operations) {
        return d.earlier().stream()
                .flatMap(request ->
                        request instanceof CreateAclsRequestData asked ? asked.creations().stream() : Stream.of())
                .filter(acl -> !acl.principal().equals("User:bob") && acl.permissionType() == permission.code())
                .anyMatch(acl -> AclOperation.fromCode(acl.operation()).name().matches(operations));
    }

    /** The operations that only one side lists as allowed. */
    private static int bitsOf(Difference d) {
        return Integer.parseInt(d.kafka()) ^ Integer.parseInt(d.quorate());
    }

    private static int bits(AclOperation... operations) {
        return Stream.of(operations)
                .mapToInt(operation -> 1 << operation.code())
                .sum();
    }
}
