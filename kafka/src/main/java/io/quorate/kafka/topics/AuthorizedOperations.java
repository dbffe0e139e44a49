/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.topics;

import io.quorate.node.cluster.security.Operation;
import io.quorate.node.cluster.security.Resource;
import io.quorate.node.door.access.Grant;
import io.quorate.node.door.access.Right;

/** Lists a caller's rights as a set of bits. The number of a bit is Kafka's code for the operation. */
final class AuthorizedOperations {
    private static final int READ = 1 << 3;
    private static final int WRITE = 1 << 4;
    private static final int CREATE = 1 << 5;
    private static final int DELETE = 1 << 6;
    private static final int ALTER = 1 << 7;
    private static final int DESCRIBE = 1 << 8;
    private static final int DESCRIBE_CONFIGS = 1 << 10;
    private static final int ALTER_CONFIGS = 1 << 11;
    private static final int IDEMPOTENT_WRITE = 1 << 12;

    private AuthorizedOperations() {}

    static int onTopic(Grant grant, String name) {
        Resource topic = Resource.topic(name);
        return on(grant, topic)
                | bits(grant, Operation.READ, topic, READ)
                | bits(grant, Operation.WRITE, topic, WRITE)
                | bits(grant, Operation.DELETE, topic, DELETE);
    }

    /** Every user may write with a producer id. */
    static int onCluster(Grant grant) {
        return on(grant, Resource.CLUSTER) | IDEMPOTENT_WRITE;
    }

    private static int on(Grant grant, Resource resource) {
        return bits(grant, Operation.CREATE, resource, CREATE)
                | bits(grant, Operation.ALTER, resource, ALTER)
                | bits(grant, Operation.ALTER_CONFIGS, resource, ALTER_CONFIGS)
                | bits(grant, Operation.DESCRIBE, resource, DESCRIBE)
                | bits(grant, Operation.DESCRIBE_CONFIGS, resource, DESCRIBE_CONFIGS);
    }

    private static int bits(Grant grant, Operation operation, Resource resource, int ifAllowed) {
        return grant.allows(new Right(operation, resource)) ? ifAllowed : 0;
    }
}
