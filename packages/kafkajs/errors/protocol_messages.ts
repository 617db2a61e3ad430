// The messages of protocol errors. Other error names use the message of @odradek/protocol.

import type { ErrorName } from "@odradek/protocol/errors";

export type Messages = Readonly<Partial<Record<ErrorName, string>>>;

/** Verbatim from kafkajs (see NOTICE), because public applications match on these strings. */
export const MATCHED_MESSAGES: Messages = {
  UNKNOWN_TOPIC_OR_PARTITION: "This server does not host this topic-partition",
  LEADER_NOT_AVAILABLE:
    "There is no leader for this topic-partition as we are in the middle of a leadership election",
  MESSAGE_TOO_LARGE:
    "The request included a message larger than the max message size the server will accept",
  COORDINATOR_NOT_AVAILABLE: "The group coordinator is not available",
  ILLEGAL_GENERATION: "Specified group generation id is not valid",
  UNKNOWN_MEMBER_ID: "The coordinator is not aware of this member",
  REBALANCE_IN_PROGRESS: "The group is rebalancing, so a rejoin is needed",
  TOPIC_AUTHORIZATION_FAILED: "Not authorized to access topics: [Topic authorization failed]",
  GROUP_AUTHORIZATION_FAILED: "Not authorized to access group: Group authorization failed",
  CLUSTER_AUTHORIZATION_FAILED: "Cluster authorization failed",
  TOPIC_ALREADY_EXISTS: "Topic with this name already exists",
  INVALID_REPLICATION_FACTOR: "Replication-factor is invalid",
  SASL_AUTHENTICATION_FAILED: "SASL Authentication failed",
};

/** These keep the usual keywords ("timed out", "not the leader") for substring matches. */
export const OWN_MESSAGES: Messages = {
  UNKNOWN_SERVER_ERROR: "Unexpected error on the broker: see its log",
  OFFSET_OUT_OF_RANGE: "Offset out of range: it is before the log start or after the log end",
  CORRUPT_MESSAGE: "Corrupt record batch: its checksum, length or format is invalid",
  NOT_LEADER_OR_FOLLOWER: "The broker is not the leader of the partition",
  REQUEST_TIMED_OUT: "The request timed out on the broker",
  REPLICA_NOT_AVAILABLE: "A replica of the partition is not available",
  COORDINATOR_LOAD_IN_PROGRESS: "The coordinator is loading its state: retry shortly",
  NOT_COORDINATOR: "The broker is not the coordinator of this group or transactional id",
  INVALID_TOPIC_EXCEPTION: "The request names an invalid topic, or an internal one",
  RECORD_LIST_TOO_LARGE: "The record batch is larger than segment.bytes",
  NOT_ENOUGH_REPLICAS: "Fewer in-sync replicas than min.insync.replicas: nothing was written",
  NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    "Fewer in-sync replicas than min.insync.replicas: the leader wrote the records",
  INCONSISTENT_GROUP_PROTOCOL: "The member has no protocol or assigner in common with the group",
  INVALID_GROUP_ID: "Invalid groupId",
  INVALID_SESSION_TIMEOUT:
    "Invalid session timeout: expected a value from group.min.session.timeout.ms to " +
    "group.max.session.timeout.ms",
  INVALID_TIMESTAMP: "A record's timestamp is further from the broker's time than the topic allows",
  UNSUPPORTED_SASL_MECHANISM: "The SASL mechanism is not enabled on this listener",
  ILLEGAL_SASL_STATE: "Unexpected request at this stage of SASL authentication",
  UNSUPPORTED_VERSION: "Unsupported API version",
  INVALID_PARTITIONS: "Invalid number of partitions",
  INVALID_REPLICA_ASSIGNMENT: "Invalid replica assignment",
  INVALID_CONFIG: "Invalid configuration key or value",
  NOT_CONTROLLER: "The node is not the active controller",
  INVALID_REQUEST: "The broker rejected the request as invalid",
  UNSUPPORTED_FOR_MESSAGE_FORMAT: "The request needs a newer message format",
  POLICY_VIOLATION: "The request violates a policy of the cluster",
  OUT_OF_ORDER_SEQUENCE_NUMBER: "The batch has an out of order sequence number",
  DUPLICATE_SEQUENCE_NUMBER: "The batch has a duplicate sequence number: it is already written",
  INVALID_PRODUCER_EPOCH:
    "The producer has an old epoch: another producer with its transactionalId fenced it, or " +
    "its transaction timed out",
  INVALID_TXN_STATE: "The transaction is in an invalid state for this operation",
  INVALID_PRODUCER_ID_MAPPING: "The producer id does not belong to the transactional id",
  INVALID_TRANSACTION_TIMEOUT: "The transaction timeout exceeds transaction.max.timeout.ms",
  CONCURRENT_TRANSACTIONS: "A concurrent operation on the transaction is still in progress",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "Not authorized to use the transactional id",
  SECURITY_DISABLED: "The cluster has no authorizer",
  KAFKA_STORAGE_ERROR: "The broker's log directory is offline or full",
  REASSIGNMENT_IN_PROGRESS: "The partition is being reassigned",
  NON_EMPTY_GROUP: "The group still has members, so it is not empty",
  GROUP_ID_NOT_FOUND: "Group not found",
  TOPIC_DELETION_DISABLED: "Topics cannot be deleted: delete.topic.enable is false",
  MEMBER_ID_REQUIRED: "The consumer must rejoin with the member id from this response",
  GROUP_MAX_SIZE_REACHED: "The group already has group.max.size members",
  NO_REASSIGNMENT_IN_PROGRESS: "The partition is not being reassigned",
  INVALID_RECORD: "The broker rejected a record that failed validation",
};
