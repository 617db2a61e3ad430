// The public interface of the package: a cluster, the producer, consumers and admin client that
// share it, and the types of their arguments and results.

export { Fault, type FaultKind, type TopicPartition } from "@odradek/base";
export type { ErrorName } from "@odradek/protocol/errors";
export type { CodecName } from "@odradek/protocol/records/compression";
export type {
  PasswordCredentials,
  SaslCredentials,
  Secret,
  TokenCredentials,
} from "@odradek/network/security/sasl/client/credentials";
export type { RecordHeader } from "@odradek/protocol/records/record";
export * from "./addresses.ts";
export type {
  Acl,
  AclFilter,
  AclOperation,
  AclPermission,
  AclResourceType,
} from "./admin/security/acls.ts";
export * from "./admin/admin.ts";
export type { AlterOptions, ConfigChange } from "./admin/alter_configs.ts";
export type {
  ConfigEntry,
  ConfigResource,
  ConfigSynonym,
  DescribeConfigsOptions,
} from "./admin/configs.ts";
export type {
  DescribeClusterOptions,
  DescribedCluster,
  DescribedNode,
} from "./admin/describe_cluster.ts";
export type {
  DescribedPartition,
  DescribedTopic,
  DescribeTopicsOptions,
} from "./admin/describe_topics.ts";
export type { ElectedPartition, ElectionType } from "./admin/elections.ts";
export type { NewReassignment, Reassignment, ReassignOptions } from "./admin/reassignments.ts";
export type { GroupFilter, ListedGroup } from "./admin/groups.ts";
export type { DescribedGroup, DescribedMember } from "./admin/groups/descriptions.ts";
export type { RemovedMember } from "./admin/groups/remove_members.ts";
export type {
  DescribedShareMember,
  ShareGroupDescription,
  SharePartitionOffset,
  ShareStartOffset,
} from "./admin/groups/share_groups.ts";
export type {
  StreamsGroupDescription,
  DescribedStreamsMember,
  DescribedSubtopology,
  StreamsAssignment,
  StreamsTasks,
} from "./admin/groups/streams_groups.ts";
export type {
  DescribedLogDir,
  DescribedReplica,
  DescribedTiering,
  ReplicaMove,
} from "./admin/log_dirs.ts";
export { type Outcome, unwrap } from "./admin/outcome.ts";
export type {
  DescribedProducer,
  DescribeProducersOptions,
  HangingTransaction,
} from "./admin/transactions/producers.ts";
export type {
  DescribedQuorum,
  FeatureChange,
  NewVoter,
  QuorumReplica,
  VoterEndpoint,
  VoterKey,
} from "./admin/quorum.ts";
export type {
  DescribedQuota,
  QuotaChange,
  QuotaEntity,
  QuotaEntityType,
  QuotaFilter,
} from "./admin/quotas.ts";
export type {
  DescribedScramUser,
  ScramChange,
  ScramCredential,
  ScramMechanism,
} from "./admin/security/scram.ts";
export type { DelegationToken, NewDelegationToken } from "./admin/security/tokens.ts";
export type {
  CreatedTopic,
  CreateOptions,
  NewPartitions,
  NewTopic,
  RecordsToDelete,
} from "./admin/topics.ts";
export type {
  DescribedTransaction,
  ListedTransaction,
  TransactionFilter,
} from "./admin/transactions/transactions.ts";
export * from "./cluster.ts";
export type {
  CallOptions,
  ClusterOptions,
  ClusterPorts,
  ClusterSettings,
  ClusterTerms,
  Target,
} from "./cluster/connections.ts";
export type { CloseOptions } from "./cluster/adopted.ts";
export type { Backoff, BackoffOptions } from "./cluster/backoff.ts";
export type { NodeVersions } from "@odradek/network/outgoing/node_versions";
export type { ClusterView, NodeView, PartitionView, TopicView } from "./cluster/view.ts";
export * from "./connect.ts";
export * from "./consumer/consumer.ts";
export { Fetcher } from "./consumer/fetcher.ts";
export type { FetcherOptions } from "./consumer/fetch_request.ts";
export {
  type FoundOffset,
  OFFSET_TIMES,
  type OffsetOptions,
  type OffsetQuery,
} from "./consumer/offsets.ts";
export * from "./consumer/record.ts";
export type { BatchReadOptions } from "./consumer/records/batch_options.ts";
export { headerBytes, headerText } from "./consumer/records/headers.ts";
export type { BatchOf, RecordBatch, RecordOf } from "./consumer/records/record_batch.ts";
export type { TopicSelection } from "./consumer/subscribed_topics.ts";
export { ASSIGNOR_NAMES, type AssignorName } from "./groups/assignors.ts";
export type { Assignment, Assignor, GroupMember } from "./groups/assignors/assignor.ts";
export type {
  AssignedPartition,
  ConsumerHealth,
  PauseTarget,
  SeekPosition,
} from "./groups/consumer_state.ts";
export { GroupConsumer } from "./groups/group_consumer.ts";
export type { CommittedOffset, GroupOffset } from "./groups/offsets.ts";
export type { ConsumerCloseOptions, GroupConsumerOptions } from "./groups/options.ts";
export type { GroupProtocol } from "./groups/protocols/member_protocol.ts";
export type { Rebalance } from "./groups/rebalancing.ts";
export { DEAD_LETTER_HEADERS } from "./groups/running/dead_letters.ts";
export type { RecordOrder } from "./groups/running/partition_work.ts";
export type { HandlerContext } from "./dispatch/record_task.ts";
export { Rejected } from "./dispatch/rejected.ts";
export type { RetryOptions, RunOptions } from "./groups/running/run_options.ts";
export type { ClientCredentials, OAuthClientCredentials } from "./options/credentials.ts";
export type { ProcessorContext } from "./processor/attempt.ts";
export type { ProcessorOptions, ProcessorRunOptions } from "./processor/options.ts";
export type { Processor, ProcessorHandler } from "./processor/processor.ts";
export { type PartitionChoice, partitionOfKey } from "./producer/partitioner.ts";
export * from "./producer/producer.ts";
export type {
  Delivery,
  HeaderContent,
  OffsetRange,
  ProducerRecord,
  TypedRecord,
} from "./producer/record.ts";
export type { RecordSender } from "./producer/sending/record_sender.ts";
export { SendAllError } from "./producer/sending/send_all_error.ts";
export type { QueueContext } from "./queue/worker/queue_task.ts";
export type {
  Acknowledgement,
  QueueCloseOptions,
  QueueOptions,
  QueueRunOptions,
  QueueScheduleOptions,
} from "./queue/options.ts";
export type { Queue } from "./queue/queue.ts";
export { RecordError, type RecordPlace } from "./record_error.ts";
export { BrokerRefused } from "./refused.ts";
export type { Content } from "./serdes/content.ts";
export { RetriableSerdeError } from "./serdes/retriable_serde_error.ts";
export * from "./serdes/serde.ts";
export {
  type SchemaIssue,
  SchemaMismatch,
  type SchemaResult,
  type StandardSchema,
} from "./serdes/standard_schema.ts";
export type { TableOptions } from "./table/options.ts";
export type { TopicTable, TableHealth } from "./table/table.ts";
export type { TableChange } from "./table/table_state.ts";
export type {
  ClientEvent,
  ConnectEvent,
  EventAttributes,
  RequestEvent,
} from "./telemetry/channels.ts";
export type { ClientMetric, MeteredValue } from "./telemetry/meter.ts";
export {
  openTelemetry,
  type OpenTelemetryApi,
  type OpenTelemetryTracing,
} from "./telemetry/open_telemetry.ts";
export type { ProcessEvent } from "./telemetry/process_event.ts";
export type { RebalanceEvent } from "./telemetry/rebalances.ts";
export type { SendEvent } from "./telemetry/send_event.ts";
export type { TraceHeaders, TracePropagator } from "./telemetry/trace_headers.ts";
export { type AnyTopic, type Topic, topic, type TopicSerdes } from "./serdes/topic.ts";
export { type TopicPattern, topicPattern, type TopicSource } from "./serdes/topic_pattern.ts";
export type {
  TransactionScope as Transaction,
  TransactionWork,
} from "./transactions/transaction.ts";
export type { ClientTls, TlsContent } from "./tls_settings.ts";
export { TransactionError, type TransactionErrorKind } from "./transactions/transaction_error.ts";
export type { Warning, WarningCode, WarningListener } from "./warning.ts";
