/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.oracle;

import static org.apache.kafka.common.message.ApiMessageType.CREATE_ACLS;
import static org.apache.kafka.common.message.ApiMessageType.DELETE_ACLS;
import static org.apache.kafka.common.message.ApiMessageType.DESCRIBE_ACLS;

import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData.AclCreation;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData.DeleteAclsFilter;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/** Creates, lists and deletes ACLs. {@link Rights} looks at what they allow. */
final class Acls implements Story {
    private static final byte ANY = 1;

    /** The refusals of ACLs that could match nothing here, or that name a host. */
    private static final String NO_RULE =
            "(the operations on|an ACL is about a topic|a principal is User|rules apply to all hosts|the cluster has the literal name"
                    + "|topic name|a prefix of topics|a name has no wildcards|the name of a|the name in a rule).*";

    static DeleteAclsRequestData deleteAll() {
        return new DeleteAclsRequestData().setFilters(List.of(everything()));
    }

    @Override
    public void play(Trial trial) {
        Twin client = trial.connect();
        trial.undoWith(deleteAll());
        List<AclCreation> usual = Stream.generate(() -> usual(trial)).limit(5).toList();
        client.ask(
                trial.version(CREATE_ACLS),
                new CreateAclsRequestData().setCreations(usual),
                CreateAclsResponseData.class);
        trial.shuffle(
                () -> describe(trial, client, filter(trial, usual)),
                () -> describe(trial, client, filter(trial, usual)),
                () -> client.ask(
                        trial.version(DELETE_ACLS),
                        new DeleteAclsRequestData().setFilters(trial.some(() -> filter(trial, usual))),
                        DeleteAclsResponseData.class));
        describe(trial, client, everything());
        client.ask(
                trial.version(CREATE_ACLS),
                new CreateAclsRequestData().setCreations(List.of(odd(trial))),
                CreateAclsResponseData.class);
        describe(trial, client, everything());
    }

    /** An ACL such as {@code kafka-acls.sh} makes. */
    static AclCreation usual(Trial trial) {
        boolean denies = trial.oneIn(4);
        var acl = new AclCreation()
                .setPrincipal(denies ? "User:ann" : trial.oneOf("User:ann", "User:bob", "User:*"))
                .setHost("*")
                .setPermissionType((denies ? AclPermissionType.DENY : AclPermissionType.ALLOW).code())
                .setResourcePatternType((trial.oneIn(3) ? PatternType.PREFIXED : PatternType.LITERAL).code());
        acl.setResourceName(
                acl.resourcePatternType() == PatternType.PREFIXED.code()
                        ? trial.oneOf("ord", "orders", "b")
                        : trial.oneOf("orders", "bills", "*"));
        return switch (trial.random.nextInt(6)) {
            case 0 -> on(acl, ResourceType.GROUP, trial.oneOf("ALL", "READ", "DESCRIBE", "DELETE"));
            case 1 -> on(acl, ResourceType.TRANSACTIONAL_ID, trial.oneOf("ALL", "WRITE", "DESCRIBE"));
            case 2 ->
                on(
                        acl.setResourceName("kafka-cluster").setResourcePatternType(PatternType.LITERAL.code()),
                        ResourceType.CLUSTER,
                        trial.oneOf(
                                "ALL",
                                "CREATE",
                                "ALTER",
                                "DESCRIBE",
                                "DESCRIBE_CONFIGS",
                                "ALTER_CONFIGS",
                                "IDEMPOTENT_WRITE"));
            default ->
                on(
                        acl,
                        ResourceType.TOPIC,
                        trial.oneOf(
                                "ALL",
                                "READ",
                                "WRITE",
                                "CREATE",
                                "DELETE",
                                "ALTER",
                                "DESCRIBE",
                                "DESCRIBE_CONFIGS",
                                "ALTER_CONFIGS"));
        };
    }

    private static AclCreation on(AclCreation acl, ResourceType type, String operation) {
        return acl.setResourceType(type.code())
                .setOperation(AclOperation.valueOf(operation).code());
    }

    private static AclCreation odd(Trial trial) {
        AclCreation acl = usual(trial);
        return switch (trial.random.nextInt(8)) {
            case 0 ->
                acl.setPrincipal(trial.oneOf(
                        "ann",
                        "",
                        "User:",
                        "user:ann",
                        "Group:staff",
                        "User:CN=shop,O=Acme",
                        "User:Ann",
                        "User:ann@example.com",
                        "User:a b",
                        "User:größe",
                        "User:" + "x".repeat(300)));
            case 1 -> acl.setHost(trial.oneOf("127.0.0.1", ""));
            case 2 -> acl.setResourceName(trial.oneOf(Names.ODD));
            case 3 -> acl.setResourceType(trial.oneOf(1, 4, 6, 7).byteValue());
            case 4 -> acl.setResourcePatternType(trial.oneOf(1, 2, 4).byteValue());
            case 6 ->
                on(
                        acl.setPrincipal("User:*")
                                .setPermissionType(AclPermissionType.DENY.code())
                                .setResourceName("kafka-cluster")
                                .setResourcePatternType(PatternType.LITERAL.code()),
                        ResourceType.CLUSTER,
                        "ALTER");
            case 5 -> acl.setPermissionType(ANY);
            default -> acl.setOperation((byte) (1 + trial.random.nextInt(15)));
        };
    }

    static DeleteAclsFilter everything() {
        return new DeleteAclsFilter()
                .setResourceTypeFilter(ANY)
                .setResourceNameFilter(null)
                .setPatternTypeFilter(ANY)
                .setPrincipalFilter(null)
                .setHostFilter(null)
                .setOperation(ANY)
                .setPermissionType(ANY);
    }

    /** Some parts of an ACL that exists, and sometimes an odd one. */
    private static DeleteAclsFilter filter(Trial trial, List<AclCreation> existing) {
        AclCreation acl = trial.oneOf(existing);
        return new DeleteAclsFilter()
                .setResourceTypeFilter(trial.oneOf(ANY, acl.resourceType()))
                .setResourceNameFilter(trial.oneOf(null, null, acl.resourceName(), acl.resourceName(), "orders", ""))
                .setPatternTypeFilter(trial.oneOf(ANY, PatternType.MATCH.code(), acl.resourcePatternType()))
                .setPrincipalFilter(
                        trial.oneIn(8)
                                ? trial.oneOf("", "ann", "User:", "User:nobody")
                                : trial.oneOf(null, acl.principal()))
                .setHostFilter(trial.oneIn(8) ? "127.0.0.1" : trial.oneOf(null, "*"))
                .setOperation(trial.oneOf(ANY, ANY, acl.operation()))
                .setPermissionType(trial.oneOf(ANY, acl.permissionType()));
    }

    private static void describe(Trial trial, Twin client, DeleteAclsFilter filter) {
        client.ask(trial.version(DESCRIBE_ACLS), listing(filter), DescribeAclsResponseData.class);
    }

    static DescribeAclsRequestData listing(DeleteAclsFilter filter) {
        return new DescribeAclsRequestData()
                .setResourceTypeFilter(filter.resourceTypeFilter())
                .setResourceNameFilter(filter.resourceNameFilter())
                .setPatternTypeFilter(filter.patternTypeFilter())
                .setPrincipalFilter(filter.principalFilter())
                .setHostFilter(filter.hostFilter())
                .setOperation(filter.operation())
                .setPermissionType(filter.permissionType());
    }

    @Override
    public List<Accepted> accepted() {
        return List.of(
                Accepted.effect(
                        "ACLs",
                        d -> d.isErrorOf("CreateAcls")
                                && d.is("NONE", "INVALID_REQUEST")
                                && d.message().matches(NO_RULE)),
                Accepted.effect(
                        "a denial for an administrator",
                        d -> d.isErrorOf("CreateAcls")
                                && d.is("NONE", "POLICY_VIOLATION")
                                && d.message().contains("administrator")),
                Accepted.effect(
                        "a malformed ACL, or a fetch with a negative size",
                        d -> d.isErrorOf("CreateAcls") && d.is("UNKNOWN_SERVER_ERROR", "INVALID_REQUEST")),
                Accepted.answer(
                        "an ACL that two filters of DeleteAcls match",
                        d -> d.at("DeleteAcls filterResults.matchingAcls")
                                && !d.keys().get(0).equals("0")
                                && d.quorate().equals(Difference.ABSENT)));
    }
}
