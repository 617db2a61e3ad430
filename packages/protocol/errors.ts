// The error codes of the protocol, as one table. What a client does about an error follows from
// its kind: `fatal` is told to the application, `retried` is sent again, `refreshed` after new
// metadata were fetched.

export interface ErrorEntry {
  readonly code: number;
  /** A client may send the request again. */
  readonly retriable: boolean;
  /** The client's metadata about leaders or topics is stale. Such errors are also retriable. */
  readonly invalidatesMetadata: boolean;
  readonly message: string;
}

function fatal(code: number, message: string): ErrorEntry {
  return { code, retriable: false, invalidatesMetadata: false, message };
}

function retried(code: number, message: string): ErrorEntry {
  return { code, retriable: true, invalidatesMetadata: false, message };
}

function refreshed(code: number, message: string): ErrorEntry {
  return { code, retriable: true, invalidatesMetadata: true, message };
}

/** All protocol errors, by Kafka's names. */
export const errors = {
  UNKNOWN_SERVER_ERROR: fatal(-1, "Unexpected server error; see the server's log"),
  NONE: fatal(0, "No error"),
  OFFSET_OUT_OF_RANGE: fatal(1, "The offset is out of range for the partition"),
  CORRUPT_MESSAGE: retried(
    2,
    "The record batch is corrupt: its checksum, length or magic is invalid",
  ),
  UNKNOWN_TOPIC_OR_PARTITION: refreshed(3, "The topic or partition does not exist on this broker"),
  INVALID_FETCH_SIZE: fatal(4, "Invalid fetch size"),
  LEADER_NOT_AVAILABLE: refreshed(5, "The partition currently has no leader"),
  NOT_LEADER_OR_FOLLOWER: refreshed(
    6,
    "This broker is not the leader or a follower of the partition",
  ),
  REQUEST_TIMED_OUT: retried(7, "The request did not complete within its timeout"),
  BROKER_NOT_AVAILABLE: fatal(8, "The broker is unavailable"),
  REPLICA_NOT_AVAILABLE: refreshed(9, "A replica is unavailable"),
  MESSAGE_TOO_LARGE: fatal(10, "The record batch exceeds the maximum size for the topic"),
  STALE_CONTROLLER_EPOCH: fatal(11, "The controller epoch is stale"),
  OFFSET_METADATA_TOO_LARGE: fatal(12, "The offset commit metadata is too large"),
  NETWORK_EXCEPTION: refreshed(13, "The connection closed before a response arrived"),
  COORDINATOR_LOAD_IN_PROGRESS: retried(14, "The coordinator is still loading"),
  COORDINATOR_NOT_AVAILABLE: retried(15, "The coordinator is currently unavailable"),
  NOT_COORDINATOR: retried(16, "This broker is not the coordinator of the group or transaction"),
  INVALID_TOPIC_EXCEPTION: fatal(
    17,
    "The topic name is invalid, or the topic does not allow this operation",
  ),
  RECORD_LIST_TOO_LARGE: fatal(18, "The record batch exceeds the segment size"),
  NOT_ENOUGH_REPLICAS: retried(19, "Too few in-sync replicas; the records were not written"),
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: retried(
    20,
    "Too few in-sync replicas; the leader has already appended the records",
  ),
  INVALID_REQUIRED_ACKS: fatal(21, "Invalid acks: expected 0, 1 or -1"),
  ILLEGAL_GENERATION: fatal(22, "The generation id is not the group's current generation"),
  INCONSISTENT_GROUP_PROTOCOL: fatal(23, "The member has no protocol in common with the group"),
  INVALID_GROUP_ID: fatal(24, "Invalid group id"),
  UNKNOWN_MEMBER_ID: fatal(25, "The member id is unknown to the group"),
  INVALID_SESSION_TIMEOUT: fatal(
    26,
    "The session timeout is outside the range that the broker allows",
  ),
  REBALANCE_IN_PROGRESS: fatal(27, "The group is rebalancing: rejoin it"),
  INVALID_COMMIT_OFFSET_SIZE: fatal(28, "The offset commit is too large to store"),
  TOPIC_AUTHORIZATION_FAILED: fatal(29, "Not authorized to access the topic"),
  GROUP_AUTHORIZATION_FAILED: fatal(30, "Not authorized to access the group"),
  CLUSTER_AUTHORIZATION_FAILED: fatal(31, "Not authorized for this cluster operation"),
  INVALID_TIMESTAMP: fatal(32, "A record's timestamp is outside the allowed range"),
  UNSUPPORTED_SASL_MECHANISM: fatal(33, "The SASL mechanism is not enabled"),
  ILLEGAL_SASL_STATE: fatal(34, "The request is not allowed in the current SASL state"),
  UNSUPPORTED_VERSION: fatal(35, "Unsupported API version"),
  TOPIC_ALREADY_EXISTS: fatal(36, "The topic already exists"),
  INVALID_PARTITIONS: fatal(37, "Invalid number of partitions"),
  INVALID_REPLICATION_FACTOR: fatal(
    38,
    "Invalid replication factor for the available brokers",
  ),
  INVALID_REPLICA_ASSIGNMENT: fatal(39, "Invalid replica assignment"),
  INVALID_CONFIG: fatal(40, "Invalid configuration value"),
  NOT_CONTROLLER: retried(41, "This node is not the active controller"),
  INVALID_REQUEST: fatal(42, "The request is inconsistent or violates the protocol"),
  UNSUPPORTED_FOR_MESSAGE_FORMAT: fatal(
    43,
    "The message format version does not support this operation",
  ),
  POLICY_VIOLATION: fatal(44, "The request violates a cluster policy"),
  OUT_OF_ORDER_SEQUENCE_NUMBER: fatal(
    45,
    "Out-of-order sequence number: an earlier batch from this producer is missing",
  ),
  DUPLICATE_SEQUENCE_NUMBER: fatal(46, "Duplicate sequence number: the batch was already written"),
  INVALID_PRODUCER_EPOCH: fatal(47, "The producer epoch is stale"),
  INVALID_TXN_STATE: fatal(48, "The operation is not allowed in the current transaction state"),
  INVALID_PRODUCER_ID_MAPPING: fatal(49, "The producer id does not belong to the transactional id"),
  INVALID_TRANSACTION_TIMEOUT: fatal(
    50,
    "The transaction timeout exceeds the broker's maximum",
  ),
  CONCURRENT_TRANSACTIONS: retried(51, "Another operation on the transaction is still in progress"),
  TRANSACTION_COORDINATOR_FENCED: fatal(
    52,
    "The transaction coordinator was fenced by a newer one",
  ),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: fatal(53, "Not authorized to use the transactional id"),
  SECURITY_DISABLED: fatal(54, "Security is disabled"),
  OPERATION_NOT_ATTEMPTED: fatal(55, "Not attempted, because another part of the request failed"),
  KAFKA_STORAGE_ERROR: refreshed(56, "Storage error: the log or its directory is unavailable"),
  LOG_DIR_NOT_FOUND: fatal(57, "The broker has no such log directory"),
  SASL_AUTHENTICATION_FAILED: fatal(58, "SASL authentication failed"),
  UNKNOWN_PRODUCER_ID: fatal(59, "The broker has no state for this producer id"),
  REASSIGNMENT_IN_PROGRESS: fatal(60, "The partition is being reassigned"),
  DELEGATION_TOKEN_AUTH_DISABLED: fatal(61, "Delegation tokens are disabled"),
  DELEGATION_TOKEN_NOT_FOUND: fatal(62, "The delegation token does not exist"),
  DELEGATION_TOKEN_OWNER_MISMATCH: fatal(
    63,
    "Only the owner or a renewer of the token may perform this operation",
  ),
  DELEGATION_TOKEN_REQUEST_NOT_ALLOWED: fatal(
    64,
    "Delegation token requests are not allowed on this connection",
  ),
  DELEGATION_TOKEN_AUTHORIZATION_FAILED: fatal(65, "Not authorized to access the delegation token"),
  DELEGATION_TOKEN_EXPIRED: fatal(66, "The delegation token has expired"),
  INVALID_PRINCIPAL_TYPE: fatal(67, "Unsupported principal type"),
  NON_EMPTY_GROUP: fatal(68, "The group still has members"),
  GROUP_ID_NOT_FOUND: fatal(69, "The group does not exist"),
  FETCH_SESSION_ID_NOT_FOUND: retried(70, "The fetch session does not exist"),
  INVALID_FETCH_SESSION_EPOCH: retried(71, "Unexpected fetch session epoch"),
  LISTENER_NOT_FOUND: refreshed(
    72,
    "The leader does not have the listener that received this request",
  ),
  TOPIC_DELETION_DISABLED: fatal(73, "Topic deletion is turned off on this cluster"),
  FENCED_LEADER_EPOCH: refreshed(74, "The leader epoch is older than the broker's"),
  UNKNOWN_LEADER_EPOCH: retried(75, "The leader epoch is newer than the broker's"),
  UNSUPPORTED_COMPRESSION_TYPE: fatal(
    76,
    "The compression type is not supported in this API version",
  ),
  STALE_BROKER_EPOCH: fatal(77, "The broker epoch is stale: the broker has registered again"),
  OFFSET_NOT_AVAILABLE: retried(
    78,
    "The new leader's high watermark has not caught up yet",
  ),
  MEMBER_ID_REQUIRED: fatal(79, "Rejoin the group with the member id from this response"),
  PREFERRED_LEADER_NOT_AVAILABLE: refreshed(80, "The preferred leader is currently unavailable"),
  GROUP_MAX_SIZE_REACHED: fatal(81, "The group has reached its maximum size"),
  FENCED_INSTANCE_ID: fatal(82, "Fenced by another member with the same group instance id"),
  ELIGIBLE_LEADERS_NOT_AVAILABLE: refreshed(83, "No replica is currently eligible to be leader"),
  ELECTION_NOT_NEEDED: refreshed(84, "The partition needs no leader election"),
  NO_REASSIGNMENT_IN_PROGRESS: fatal(85, "The partition is not being reassigned"),
  GROUP_SUBSCRIBED_TO_TOPIC: fatal(86, "The group is subscribed to the topic"),
  INVALID_RECORD: fatal(
    87,
    "A record failed validation against the topic configuration or the record format",
  ),
  UNSTABLE_OFFSET_COMMIT: retried(88, "An open transaction has a pending commit for the offset"),
  THROTTLING_QUOTA_EXCEEDED: retried(89, "The quota is exceeded; retry after the throttle time"),
  PRODUCER_FENCED: fatal(90, "Fenced by a newer producer with the same transactional id"),
  RESOURCE_NOT_FOUND: fatal(91, "The resource does not exist"),
  DUPLICATE_RESOURCE: fatal(92, "The request names a resource twice"),
  UNACCEPTABLE_CREDENTIAL: fatal(93, "The credential does not meet the requirements"),
  INCONSISTENT_VOTER_SET: fatal(94, "The sender and the receiver have different voter sets"),
  INVALID_UPDATE_VERSION: fatal(95, "The update is based on an old version"),
  FEATURE_UPDATE_FAILED: fatal(96, "The feature could not be updated"),
  PRINCIPAL_DESERIALIZATION_FAILURE: fatal(97, "The forwarded principal cannot be deserialized"),
  SNAPSHOT_NOT_FOUND: fatal(98, "The snapshot does not exist"),
  POSITION_OUT_OF_RANGE: fatal(99, "The position is out of range for the snapshot"),
  UNKNOWN_TOPIC_ID: refreshed(100, "The topic id is unknown to this broker"),
  DUPLICATE_BROKER_REGISTRATION: fatal(101, "Another process has registered this broker id"),
  BROKER_ID_NOT_REGISTERED: fatal(102, "The broker id is not registered"),
  INCONSISTENT_TOPIC_ID: refreshed(103, "The log belongs to another topic id"),
  INCONSISTENT_CLUSTER_ID: fatal(104, "The cluster id does not match this cluster"),
  TRANSACTIONAL_ID_NOT_FOUND: fatal(105, "The transactional id does not exist"),
  FETCH_SESSION_TOPIC_ID_ERROR: retried(106, "The fetch session mixes topic names and topic ids"),
  INELIGIBLE_REPLICA: fatal(107, "A replica is not eligible to join the ISR"),
  NEW_LEADER_ELECTED: fatal(108, "The change was applied, and the partition has a new leader"),
  OFFSET_MOVED_TO_TIERED_STORAGE: fatal(109, "The offset has moved to tiered storage"),
  FENCED_MEMBER_EPOCH: fatal(
    110,
    "The member epoch is fenced: release all partitions and rejoin the group",
  ),
  UNRELEASED_INSTANCE_ID: fatal(111, "Another member still holds the group instance id"),
  UNSUPPORTED_ASSIGNOR: fatal(112, "The group does not support this assignor"),
  STALE_MEMBER_EPOCH: fatal(113, "The member epoch is stale: retry after the next heartbeat"),
  MISMATCHED_ENDPOINT_TYPE: fatal(114, "The endpoint type does not match the request"),
  UNSUPPORTED_ENDPOINT_TYPE: fatal(115, "Unsupported endpoint type"),
  UNKNOWN_CONTROLLER_ID: fatal(116, "Unknown controller id"),
  UNKNOWN_SUBSCRIPTION_ID: fatal(117, "The telemetry subscription is no longer valid"),
  TELEMETRY_TOO_LARGE: fatal(118, "The telemetry payload exceeds the broker's size limit"),
  INVALID_REGISTRATION: fatal(119, "Invalid registration"),
  TRANSACTION_ABORTABLE: fatal(120, "The transaction cannot continue; abort it"),
  INVALID_RECORD_STATE: fatal(121, "The record's state does not allow this acknowledgement"),
  SHARE_SESSION_NOT_FOUND: retried(122, "The share session does not exist"),
  INVALID_SHARE_SESSION_EPOCH: retried(123, "Unexpected share session epoch"),
  FENCED_STATE_EPOCH: fatal(124, "The share state epoch is stale"),
  INVALID_VOTER_KEY: fatal(125, "The request is meant for another voter"),
  DUPLICATE_VOTER: fatal(126, "The node is already a voter"),
  VOTER_NOT_FOUND: fatal(127, "The node is not a voter"),
  INVALID_REGULAR_EXPRESSION: fatal(128, "The regular expression cannot be compiled"),
  REBOOTSTRAP_REQUIRED: fatal(
    129,
    "The client's metadata is stale: reconnect to the bootstrap servers",
  ),
  STREAMS_INVALID_TOPOLOGY: fatal(130, "The topology is not valid"),
  STREAMS_INVALID_TOPOLOGY_EPOCH: fatal(131, "The topology epoch is not valid"),
  STREAMS_TOPOLOGY_FENCED: fatal(132, "The topology was fenced by a newer one"),
  SHARE_SESSION_LIMIT_REACHED: retried(133, "The share session limit is reached"),
  GROUP_DELETION_FAILED: fatal(134, "The group could not be deleted"),
  STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED: fatal(
    135,
    "The topology's description could not be updated",
  ),
  CONTROLLER_ID_NOT_REGISTERED: fatal(136, "The controller id is not registered"),
} as const satisfies Readonly<Record<string, ErrorEntry>>;

export type ErrorName = keyof typeof errors;

const names: ReadonlyMap<number, ErrorName> = new Map(
  Object.entries(errors).map(([name, entry]) => [entry.code, name as ErrorName]),
);

export function errorCode(name: ErrorName): number {
  return errors[name].code;
}

/** The name of an error code; UNKNOWN_SERVER_ERROR for an unknown one, as from a newer broker. */
export function errorName(code: number): ErrorName {
  return names.get(code) ?? "UNKNOWN_SERVER_ERROR";
}

/** The entry of an error code, with the same fallback as `errorName`. */
export function errorOfCode(code: number): ErrorEntry {
  return errors[errorName(code)];
}
