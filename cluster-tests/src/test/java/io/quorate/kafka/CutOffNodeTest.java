/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.quorate.client.security.Operation;
import io.quorate.client.security.Resource;
import io.quorate.client.security.Rule;
import java.util.List;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("kafka")
@DisplayName("A node that has just been cut off")
class CutOffNodeTest {
    private static final byte ANY = 1;
    private static final byte TOPIC = 2;

    @Test
    @DisplayName("does not report a new ACL as gone, or a topic as unknown")
    void knowsThatItIsBehind() {
        try (SecuredKafka kafka = new SecuredKafka(3);
                RawClient acls = kafka.connectAs("admin");
                RawClient configs = kafka.connectAs("admin")) {
            DeleteAclsRequestData deleteAll = new DeleteAclsRequestData()
                    .setFilters(List.of(new DeleteAclsRequestData.DeleteAclsFilter()
                            .setResourceTypeFilter(ANY)
                            .setResourceNameFilter(null)
                            .setPatternTypeFilter(ANY)
                            .setPrincipalFilter(null)
                            .setHostFilter(null)
                            .setOperation(ANY)
                            .setPermissionType(ANY)));
            DescribeConfigsRequestData describe = new DescribeConfigsRequestData()
                    .setResources(List.of(
                            new DescribeConfigsResource().setResourceType(TOPIC).setResourceName("orders")));
            acls.send(deleteAll, 3);
            configs.send(describe, 4);
            assertEquals(List.of(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION), errorsOf(acls, configs));

            kafka.node.isolate();
            kafka.security.addRules(List.of(Rule.allow("*", Operation.READ, Resource.topic("orders"))));
            acls.send(deleteAll, 3);
            configs.send(describe, 4);

            assertEquals(List.of(Errors.REQUEST_TIMED_OUT, Errors.REQUEST_TIMED_OUT), errorsOf(acls, configs));
        }
    }

    private static List<Errors> errorsOf(RawClient acls, RawClient configs) {
        return List.of(
                Errors.forCode(acls.receive(DeleteAclsResponseData.class)
                        .filterResults()
                        .get(0)
                        .errorCode()),
                Errors.forCode(configs.receive(DescribeConfigsResponseData.class)
                        .results()
                        .get(0)
                        .errorCode()));
    }
}
