/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.quorate.client.Tls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("kafka")
@DisplayName("Kafka's client, with the certificates and ACLs of a Kafka installation,")
class DistinguishedNamesTest {
    private static SecuredKafka kafka;
    private static CompanyAuthority company;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        kafka = new SecuredKafka(2);
        company = new CompanyAuthority(directory, kafka);
        admin = kafka.adminAs("admin");
    }

    @AfterAll
    static void stop() {
        admin.close();
        kafka.close();
    }

    @ParameterizedTest(name = "{2}")
    @CsvSource(
            delimiter = '|',
            value = {
                "a | /O=Acme/CN=shop                        | CN=shop,O=Acme",
                "b | /C=DE/O=Müller, Söhne/CN= 店 \"a=b\" 1% | CN=\\ 店 \\\"a\\=b\\\" 1%,O=Müller\\, Söhne,C=DE",
                "c | /DC=acme/UID=7+CN=ada/emailAddress=a@b | 1.2.840.113549.1.9.1=#1603614062,CN=ada+UID=7,DC=acme"
            })
    @DisplayName("has the rights of the ACL for its subject, which reads back unchanged:")
    void acls(String topic, String subject, String name) throws Exception {
        AclBinding acl = allowAll(name, topic);
        admin.createAcls(List.of(acl)).all().get();
        Tls certificate = company.issue(subject);

        try (Admin own = kafka.adminWith(certificate)) {
            own.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
            assertInstanceOf(
                    TopicAuthorizationException.class,
                    failureOf(own.describeTopics(List.of("other")).allTopicNames()));
            assertEquals(
                    List.of(acl),
                    List.copyOf(own.describeAcls(acl.toFilter()).values().get()));
        }
        assertEquals(
                List.of(acl),
                List.copyOf(admin.deleteAcls(List.of(acl.toFilter())).all().get()));
        assertTrue(kafka.security.deleteUser("dn:" + name));
    }

    @Test
    @DisplayName("takes the role of an issuer for no subject, although it is named after a group in LDAP")
    void roleOfIssuer() throws Exception {
        admin.createAcls(List.of(allowAll("corp:role:cn=ops,ou=groups", "a")))
                .all()
                .get();

        assertTrue(kafka.security.deleteUser("corp:role:cn=ops,ou=groups"));
    }

    @Test
    @DisplayName("sets and finds a quota by the subject")
    void quotas() throws Exception {
        String name = "CN=big data,O=Acme";
        ClientQuotaEntity user = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, name));
        ClientQuotaAlteration.Op limit = new ClientQuotaAlteration.Op("producer_byte_rate", 1_000.0);

        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(user, List.of(limit))))
                .all()
                .get();

        ClientQuotaFilter filter =
                ClientQuotaFilter.contains(List.of(ClientQuotaFilterComponent.ofEntity(ClientQuotaEntity.USER, name)));
        assertEquals(
                Map.of(user, Map.of(limit.key(), limit.value())),
                admin.describeClientQuotas(filter).entities().get());
        assertTrue(kafka.security.listQuotas().containsKey("dn:" + name));
    }

    @Test
    @DisplayName("is told the right spelling of a subject, and how long a name beside a long subject may be")
    void refusals() {
        Map.of(
                        allowAll("CN=shop, O=Acme", "a"), "write CN=shop,O=Acme",
                        allowAll("CN=" + "s".repeat(194), "t".repeat(65)), "at most 64 bytes, not 65")
                .forEach((acl, cure) -> {
                    Throwable failure = failureOf(admin.createAcls(List.of(acl)).all());
                    assertInstanceOf(InvalidRequestException.class, failure);
                    assertTrue(failure.getMessage().contains(cure), failure.getMessage());
                });
    }

    private static AclBinding allowAll(String name, String topic) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:" + name, "*", AclOperation.ALL, AclPermissionType.ALLOW));
    }

    private static Throwable failureOf(KafkaFuture<?> answer) {
        return assertThrows(ExecutionException.class, answer::get).getCause();
    }
}
