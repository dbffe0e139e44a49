/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.kafka.wire;

import io.quorate.node.api.Refusal;
import org.apache.kafka.common.protocol.Errors;

/** Translates the node's refusals into Kafka's errors. A handler overrides those that its clients take differently. */
public final class ErrorCodes {
    private ErrorCodes() {}

    /** For a request about a topic or one of its partitions. */
    public static Errors ofTopic(Refusal refusal) {
        return switch (refusal.reason()) {
            case NOT_LEADER,
                    NO_LEADER,
                    LEADERSHIP_LOST,
                    NO_QUORUM,
                    SHUTTING_DOWN,
                    REPLICA_FAILED,
                    CORRUPT_REPLICA,
                    ARCHIVE_UNAVAILABLE,
                    TOPIC_LINKED -> Errors.NOT_LEADER_OR_FOLLOWER;
            case FENCED, HISTORY_CHANGED -> Errors.FENCED_LEADER_EPOCH;
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case OUT_OF_SEQUENCE -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case UNKNOWN_PRODUCER -> Errors.UNKNOWN_PRODUCER_ID;
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION, TOPIC_RECREATED -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case TOPIC_EXISTS -> Errors.TOPIC_ALREADY_EXISTS;
            case INVALID_ARGUMENT, OFFSET_CONFLICT, INVALID_SESSION -> Errors.INVALID_REQUEST;
            case RECORD_TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case CORRUPT_BATCH -> Errors.CORRUPT_MESSAGE;
            case OVERLOADED, QUOTA_EXCEEDED -> Errors.REQUEST_TIMED_OUT;
            case TRIMMED, BEYOND_TAIL, DELETES_MISSED -> Errors.OFFSET_OUT_OF_RANGE;
            case NOT_ENOUGH_NODES -> Errors.INVALID_REPLICATION_FACTOR;
            case DISK_FULL -> Errors.NOT_ENOUGH_REPLICAS;
            case UNKNOWN_NODE -> Errors.INVALID_REPLICA_ASSIGNMENT;
            case CHANGE_REFUSED, LIMIT_REACHED, FORBIDDEN, UNKNOWN_LINK, LINK_EXISTS, SOURCE_UNAVAILABLE ->
                Errors.POLICY_VIOLATION;
            case FEATURE_NOT_ENABLED -> Errors.UNSUPPORTED_VERSION;
            case LOCK_LOST -> Errors.INVALID_RECORD_STATE;
            case UNKNOWN_GROUP, UNKNOWN_QUEUE -> Errors.GROUP_ID_NOT_FOUND;
            case UNKNOWN_MEMBER -> Errors.UNKNOWN_MEMBER_ID;
            case MEMBER_FENCED, NOT_OWNER -> Errors.ILLEGAL_GENERATION;
            case GROUP_NOT_EMPTY -> Errors.NON_EMPTY_GROUP;
            case GROUP_CONFLICT, QUEUE_EXISTS -> Errors.INCONSISTENT_GROUP_PROTOCOL;
            case REBALANCING -> Errors.REBALANCE_IN_PROGRESS;
            // Only a producer gets this answer. It retries, and its connection ends within a second.
            case UNAUTHENTICATED -> Errors.NOT_LEADER_OR_FOLLOWER;
            case PERMISSION_DENIED -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case UNKNOWN_TRANSACTION -> Errors.TRANSACTIONAL_ID_NOT_FOUND;
            case TRANSACTION_ABORTED -> Errors.INVALID_PRODUCER_EPOCH;
            case TRANSACTION_PENDING, OLD_CONNECTION -> Errors.CONCURRENT_TRANSACTIONS;
            case INVALID_TRANSACTION_STATE -> Errors.INVALID_TXN_STATE;
            case INTERNAL -> Errors.UNKNOWN_SERVER_ERROR;
        };
    }

    /** For a request about a consumer group. */
    public static Errors ofGroup(Refusal refusal) {
        return switch (ofTopic(refusal)) {
            case NOT_LEADER_OR_FOLLOWER -> Errors.NOT_COORDINATOR;
            case REQUEST_TIMED_OUT -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case NOT_ENOUGH_REPLICAS -> Errors.COORDINATOR_NOT_AVAILABLE;
            case TOPIC_AUTHORIZATION_FAILED -> Errors.GROUP_AUTHORIZATION_FAILED;
            default -> ofTopic(refusal);
        };
    }

    /** For a request about the cluster, its users or its rules. */
    public static Errors ofCluster(Refusal refusal) {
        return switch (ofTopic(refusal)) {
            case NOT_LEADER_OR_FOLLOWER -> Errors.REQUEST_TIMED_OUT;
            case TOPIC_AUTHORIZATION_FAILED -> Errors.CLUSTER_AUTHORIZATION_FAILED;
            default -> ofTopic(refusal);
        };
    }
}
