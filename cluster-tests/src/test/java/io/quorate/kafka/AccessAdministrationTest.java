/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.apache.kafka.common.acl.AclPermissionType.ALLOW;
import static org.apache.kafka.common.acl.AclPermissionType.DENY;
import static org.apache.kafka.common.resource.PatternType.LITERAL;
import static org.apache.kafka.common.resource.PatternType.PREFIXED;
import static org.apache.kafka.common.resource.ResourceType.CLUSTER;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Credentials;
import io.quorate.client.QuorateClient;
import io.quorate.client.security.NamespaceChange;
import io.quorate.client.security.NewUser;
import io.quorate.client.security.Operation;
import io.quorate.client.security.Quota;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import io.quorate.client.security.SecurityAdmin.Mode;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("Kafka's admin client in a closed cluster")
class AccessAdministrationTest {
    private static final String WRITE_RATE = "producer_byte_rate";
    private static final String READ_RATE = "consumer_byte_rate";

    private static SecuredKafka kafka;
    private static Admin admin;

    @BeforeAll
    static void start() {
        kafka = new SecuredKafka(2);
        admin = kafka.adminAs("admin");
    }

    @AfterAll
    static void stop() {
        admin.close();
        kafka.close();
    }

    @Test
    @DisplayName("reads ACLs back as written, selects them as Kafka's own filters do, and deletes them")
    void acls() throws Exception {
        List<AclBinding> written = List.of(
                acl("ann", ALLOW, AclOperation.READ, TOPIC, "orders", LITERAL),
                acl("ann", ALLOW, AclOperation.DESCRIBE_CONFIGS, TOPIC, "*", LITERAL),
                acl("ann", DENY, AclOperation.ALTER_CONFIGS, TOPIC, "or", PREFIXED),
                acl("ann", ALLOW, AclOperation.ALL, GROUP, "team/ü", PREFIXED),
                acl("ann", ALLOW, AclOperation.WRITE, TRANSACTIONAL_ID, "orders", LITERAL),
                acl("ben", ALLOW, AclOperation.CREATE, CLUSTER, "kafka-cluster", LITERAL),
                acl("*", ALLOW, AclOperation.IDEMPOTENT_WRITE, CLUSTER, "kafka-cluster", LITERAL));

        admin.createAcls(written).all().get();

        for (AclBindingFilter filter : List.of(
                AclBindingFilter.ANY,
                written.get(2).toFilter(),
                filter(TOPIC, "orders", PatternType.MATCH),
                filter(TOPIC, "other", PatternType.MATCH),
                filter(ResourceType.ANY, "orders", PatternType.ANY),
                filter(TOPIC, null, PREFIXED),
                new AclBindingFilter(
                        ResourcePatternFilter.ANY,
                        new AccessControlEntryFilter("User:*", "*", AclOperation.ANY, ALLOW)))) {
            assertEquals(
                    Set.copyOf(written.stream().filter(filter::matches).toList()),
                    Set.copyOf(admin.describeAcls(filter).values().get()),
                    filter.toString());
        }
        assertTrue(kafka.security
                .check("ben", Operation.CREATE, Resource.topic("any"))
                .allowed());
        kafka.awaitAudit("done", "\"admin\"", "AddAcls", "RESOURCE_KIND_TRANSACTION");

        List<Rule> ofAnn = kafka.security.listRules("ann");
        assertEquals(5, kafka.security.removeRules(ofAnn));
        assertEquals(
                Set.copyOf(written.subList(5, 7)),
                Set.copyOf(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get()));
        assertEquals(List.of(), kafka.security.listRules());
    }

    @Test
    @DisplayName("is told for each ACL by itself why it could never apply, or would lock everybody out")
    void refusedAcls() throws Exception {
        ResourcePattern orders = new ResourcePattern(TOPIC, "orders", LITERAL);
        Map<AclBinding, String> invalid = Map.of(
                new AclBinding(orders, new AccessControlEntry("User:nobody", "192.0.2.1", AclOperation.READ, DENY)),
                "set the host to *",
                new AclBinding(orders, new AccessControlEntry("Group:staff", "*", AclOperation.READ, DENY)),
                "User:NAME",
                acl("no body", ALLOW, AclOperation.READ, TOPIC, "orders", LITERAL),
                "a user name is",
                acl("nobody", DENY, AclOperation.READ, TOPIC, "or*", LITERAL),
                "no wildcards",
                acl("nobody", ALLOW, AclOperation.CLUSTER_ACTION, CLUSTER, "kafka-cluster", LITERAL),
                "the operations on a cluster are");
        AclBinding lockout = acl("admin", DENY, AclOperation.ALL, CLUSTER, "kafka-cluster", LITERAL);

        Map<AclBinding, KafkaFuture<Void>> results =
                admin.createAcls(invalid.keySet()).values();

        invalid.forEach((acl, cure) -> assertFails(InvalidRequestException.class, cure, results.get(acl)));
        assertFails(
                PolicyViolationException.class,
                "no user could log in",
                admin.createAcls(List.of(lockout)).all());
        assertTrue(kafka.security.listUsers().stream()
                .noneMatch(user -> user.name().equals("nobody")));
    }

    @Test
    @DisplayName("is told that there are no ACLs while security is off")
    void securityOff() {
        kafka.security.setMode(Mode.OFF);
        try {
            assertFails(
                    SecurityDisabledException.class,
                    "security is off",
                    admin.describeAcls(AclBindingFilter.ANY).values());
            assertFails(
                    SecurityDisabledException.class,
                    "security is off",
                    admin.deleteAcls(List.of(AclBindingFilter.ANY)).all());
        } finally {
            kafka.security.setMode(Mode.ON);
        }
    }

    @Test
    @DisplayName("sets, lists and removes the byte rates of users, and leaves their other limits alone")
    void quotas() throws Exception {
        ClientQuotaEntity cleo = new ClientQuotaEntity(Map.of("user", "cleo"));
        ClientQuotaEntity everybody = new ClientQuotaEntity(Collections.singletonMap("user", null));
        admin.alterClientQuotas(List.of(limit(cleo, WRITE_RATE, 1e6), limit(everybody, READ_RATE, 2e6)))
                .all()
                .get();
        admin.alterClientQuotas(List.of(limit(cleo, READ_RATE, 5.0)), new AlterClientQuotasOptions().validateOnly(true))
                .all()
                .get();
        kafka.security.setQuota("cleo", Quota.EMPTY.withConnections(3));

        assertEquals(
                Map.of(cleo, Map.of(WRITE_RATE, 1e6), everybody, Map.of(READ_RATE, 2e6)),
                admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
        assertEquals(Set.of(cleo), entities(ClientQuotaFilterComponent.ofEntity("user", "cleo")));
        assertEquals(Set.of(everybody), entities(ClientQuotaFilterComponent.ofDefaultEntity("user")));
        assertEquals(Set.of(), entities(ClientQuotaFilterComponent.ofEntityType("client-id")));

        admin.alterClientQuotas(List.of(limit(cleo, WRITE_RATE, null), limit(everybody, READ_RATE, null)))
                .all()
                .get();
        assertEquals(Map.of("cleo", Quota.EMPTY.withConnections(3)), kafka.security.listQuotas());
        Map.of(
                        limit(cleo, WRITE_RATE, 0.5), "whole number",
                        limit(cleo, "request_percentage", 5.0), "only producer_byte_rate",
                        limit(new ClientQuotaEntity(Map.of("client-id", "a")), READ_RATE, 5.0), "leave out client-id")
                .forEach((change, cure) -> assertFails(
                        InvalidRequestException.class,
                        cure,
                        admin.alterClientQuotas(List.of(change)).all()));
    }

    @Test
    @DisplayName(
            "creates a user by a credential of SCRAM, whose password then works with every protocol until it is deleted")
    void scramCredential() throws Exception {
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_096);

        alter(new UserScramCredentialUpsertion("dan", info, "plänted")).get();

        assertEquals(
                List.of(info),
                admin.describeUserScramCredentials().all().get().get("dan").credentialInfos());
        try (Admin dan = kafka.adminBy("SCRAM-SHA-512", "dan", "plänted");
                QuorateClient own = QuorateClient.connect(
                        kafka.cluster.clientConfig().withCredentials(Credentials.password("dan", "plänted")))) {
            assertEquals(2, dan.describeCluster().nodes().get().size());
            assertEquals("dan", own.security().whoAmI().user().orElseThrow().name());
        }
        kafka.awaitAudit("done", "SetScramRecord", "dan", "SCRAM-SHA-512");
        assertEquals(List.of(), kafka.audited("salt"));

        UserScramCredentialDeletion deletion = new UserScramCredentialDeletion("dan", ScramMechanism.SCRAM_SHA_512);
        alter(deletion).get();
        assertFails(ResourceNotFoundException.class, "no password", alter(deletion));
        assertFails(
                UnacceptableCredentialException.class,
                "4096 to 16384",
                alter(new UserScramCredentialUpsertion(
                        "dan", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 1), "x")));
    }

    @Test
    @DisplayName("ends a user's old password for both mechanisms when it sets a new one for either")
    void replacedPassword() throws Exception {
        kafka.security.createUser(NewUser.named("eve").withPassword("the leaked one"));

        alter(new UserScramCredentialUpsertion(
                        "eve", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_096), "the new one"))
                .get();

        try (Admin thief = kafka.adminBy("SCRAM-SHA-256", "eve", "the leaked one")) {
            assertFails(
                    SaslAuthenticationException.class,
                    "wrong",
                    thief.describeCluster().nodes());
        }
    }

    private static KafkaFuture<Void> alter(UserScramCredentialAlteration change) {
        return admin.alterUserScramCredentials(List.of(change)).all();
    }

    private static Set<ClientQuotaEntity> entities(ClientQuotaFilterComponent part) throws Exception {
        return admin.describeClientQuotas(ClientQuotaFilter.containsOnly(List.of(part)))
                .entities()
                .get()
                .keySet();
    }

    private static ClientQuotaAlteration limit(ClientQuotaEntity entity, String key, Double value) {
        return new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value)));
    }

    @Test
    @DisplayName("of a team's administrator sees and changes only the team's ACLs and passwords, each by itself")
    void team() throws Exception {
        ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096);
        AclBinding own = acl("crew.api", ALLOW, AclOperation.READ, TOPIC, "crew.", PREFIXED);
        AclBinding shorter = acl("crew.api", ALLOW, AclOperation.READ, TOPIC, "crew", PREFIXED);
        AclBinding denial = acl("crew.api", DENY, AclOperation.READ, TOPIC, "crew.pay", LITERAL);
        kafka.security.createUser(NewUser.named("lead"));
        kafka.security.createUser(NewUser.named("crew.root").withAdministrator(true));
        kafka.cluster.client().namespaces().create("crew.", NamespaceChange.NONE.withAdministrator("lead"));
        admin.createAcls(List.of(denial, acl("bank", ALLOW, AclOperation.READ, TOPIC, "loans", LITERAL)))
                .all()
                .get();

        try (Admin lead = kafka.adminAs("lead")) {
            var created = lead.createAcls(List.of(shorter, own)).values();
            var passwords = lead.alterUserScramCredentials(List.of(
                            new UserScramCredentialUpsertion("crew.api", scram, "a password"),
                            new UserScramCredentialUpsertion("crew.root", scram, "a password"),
                            new UserScramCredentialDeletion("bank", ScramMechanism.SCRAM_SHA_256)))
                    .values();

            created.get(own).get();
            passwords.get("crew.api").get();
            assertFails(ClusterAuthorizationException.class, "may not alter", created.get(shorter));
            assertFails(ClusterAuthorizationException.class, "is an administrator", passwords.get("crew.root"));
            assertFails(ClusterAuthorizationException.class, "may not alter", passwords.get("bank"));
            assertEquals(
                    List.of("crew.api"),
                    lead.describeUserScramCredentials().users().get());
            assertEquals(
                    Set.of(own, denial),
                    Set.copyOf(lead.describeAcls(AclBindingFilter.ANY).values().get()));
            assertFails(
                    ClusterAuthorizationException.class,
                    "may not alter",
                    lead.deleteAcls(List.of(AclBindingFilter.ANY)).all());
            assertEquals(
                    List.of(Rule.deny("crew.api", Operation.READ, Resource.topic("crew.pay"))),
                    kafka.security.listRules("crew.api"));
            assertEquals(1, kafka.security.listRules("bank").size());
        } finally {
            List.of("crew.api", "crew.root", "bank").forEach(kafka.security::deleteUser);
        }
    }

    @Test
    @DisplayName("keeps the role that administers a namespace when the node passes its change on to the leader")
    void roleOfTeam() {
        kafka.security.createUser(NewUser.named("corp:role:yard"));
        kafka.cluster.client().namespaces().create("yard.", NamespaceChange.NONE.withAdministrator("corp:role:yard"));
        ApiMessage create = ApiRights.rowsIn("yard.", Uuid.ZERO_UUID).stream()
                .filter(row -> row.api() == ApiMessageType.CREATE_ACLS)
                .findFirst()
                .orElseThrow()
                .sample()
                .apply(3);

        try (RawClient role = kafka.connectInRole(kafka.addIssuer(), "yard")) {
            assertNull(role.call(create, 3, CreateAclsResponseData.class)
                    .results()
                    .get(0)
                    .errorMessage());
        }

        assertTrue(kafka.security
                .check("yard.other", Operation.READ, Resource.topic("yard.orders"))
                .allowed());
        kafka.security.deleteUser("yard.other");
    }

    private static AclBinding acl(
            String user,
            AclPermissionType effect,
            AclOperation operation,
            ResourceType type,
            String name,
            PatternType pattern) {
        return new AclBinding(
                new ResourcePattern(type, name, pattern),
                new AccessControlEntry("User:" + user, "*", operation, effect));
    }

    private static AclBindingFilter filter(ResourceType type, String name, PatternType pattern) {
        return new AclBindingFilter(new ResourcePatternFilter(type, name, pattern), AccessControlEntryFilter.ANY);
    }

    private static void assertFails(Class<? extends Exception> type, String text, KafkaFuture<?> outcome) {
        String message = assertInstanceOf(
                        type,
                        assertThrows(ExecutionException.class, outcome::get).getCause())
                .getMessage();
        assertTrue(message.contains(text), message);
    }
}
