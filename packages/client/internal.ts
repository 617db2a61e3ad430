// `@odradek/client/internal`: what the packages kafkajs, serdes, streams and testing use. It is not
// a public interface, and may change in any release.

export { parseAddresses } from "./addresses.ts";
export { deleteGroups, listGroups } from "./admin/groups.ts";
export { deleteRecords } from "./admin/topics.ts";
export { Cluster } from "./cluster.ts";
export { ADOPT } from "./cluster/adopted.ts";
export { backoffMs } from "./cluster/backoff.ts";
export { type ClusterPorts, Connections, type Target } from "./cluster/connections.ts";
export { Coordinator } from "./cluster/coordinator.ts";
export type { Lane } from "./cluster/links.ts";
export { partitionCounts } from "./cluster/partition_counts.ts";
export type { PartitionView, TopicView } from "./cluster/view.ts";
export { Chunk } from "./consumer/chunk.ts";
export { visibleBatches } from "./consumer/committed.ts";
export { Fetcher } from "./consumer/fetcher.ts";
export { askOffsets, OFFSET_TIMES } from "./consumer/offsets.ts";
export { type GroupPositions, readGroupPositions } from "./consumer/positions/group_positions.ts";
export type { IsolationLevel, StartOffset } from "./consumer/record.ts";
export { decodedRecord } from "./consumer/records/decoding.ts";
export { RawRecords } from "./consumer/records/raw_records.ts";
export { RecordEvents } from "./consumer/records/record_events.ts";
export type { UnpackedBatch } from "./consumer/records/record_walk.ts";
export { Dispatcher } from "./dispatch/dispatcher.ts";
export { LoopPacer } from "./dispatch/loop_pacer.ts";
export { RecordTask } from "./dispatch/record_task.ts";
export { asRejected, isRejected } from "./dispatch/rejected.ts";
export type { TaskSource } from "./dispatch/task_source.ts";
export { notOurs } from "./groups/commits.ts";
export {
  decodeAssignmentUserData,
  decodeSubscription,
  encodeAssignment,
  encodeSubscription,
} from "./groups/consumer_protocol.ts";
export { type GroupReader, READING } from "./groups/group_reading.ts";
export { Membership } from "./groups/membership.ts";
export {
  commitOffsets,
  type Committer,
  fetchOffsets,
  type GroupOffset,
  NOBODY,
} from "./groups/offsets.ts";
export { consumerSettings, type GroupConsumerSettings } from "./groups/options.ts";
export { ClassicProtocol } from "./groups/protocols/classic_protocol.ts";
export type {
  EmbeddedProtocol,
  EncodedAssignment,
  JoinedGroup,
  OfferedAssignor,
} from "./groups/protocols/embedded_protocol.ts";
export type { MemberSubscription } from "./groups/protocols/member_protocol.ts";
export { DeadLetterTopic } from "./groups/running/dead_letter_topic.ts";
export {
  type DeadLetter,
  type HandlerFailure,
  sendLetter,
  smallerLetter,
  unwrittenLetter,
} from "./groups/running/dead_letters.ts";
export { type RunSettings, runSettings } from "./groups/running/run_options.ts";
export { within } from "@odradek/base/async/deadline";
export { checkOptions, type OptionNames } from "./options/check_options.ts";
export { sizeOf } from "./processor/backlog.ts";
export { batchBytesOf, type SizedRecord } from "./processor/batch_bytes.ts";
export { commitFailureOf } from "./processor/commit_errors.ts";
export {
  PROCESSOR_NAMES,
  PROCESSOR_RUN_NAMES,
  type ProcessorSettings,
  pickOptions,
  processorSettings,
} from "./processor/options.ts";
export { OutputSerializer, sendOutputs, type StagedOutput } from "./processor/outputs.ts";
export { murmur2 } from "./producer/murmur2.ts";
export { PartitionQueue } from "./producer/partition_queue.ts";
export { type BatchTerms, PendingBatch } from "./producer/pending_batch.ts";
export { Sender } from "./producer/sender.ts";
export { type AnyRecord, topicOf } from "./producer/sending/outgoing_record.ts";
export { SendBuffer } from "./producer/sending/send_buffer.ts";
export type { WrittenBatch } from "./producer/sending/send_call.ts";
export { BrokerRefused, ClusterClosed, mayRetry, throwIfRefused } from "./refused.ts";
export { textParserOf, textualDecoder } from "./serdes/built_in.ts";
export { isPromise } from "./serdes/is_promise.ts";
export { checkJsonNumbers, parseJson } from "./serdes/json_numbers.ts";
export { isRetriableSerdeError } from "./serdes/retriable_serde_error.ts";
export { text } from "./serdes/serde.ts";
export { isTopic, topic } from "./serdes/topic.ts";
export { checkWellFormed, utf8Text } from "./serdes/utf8.ts";
export { wrongArgument } from "./settings.ts";
export { tellRebalance } from "./telemetry/rebalances.ts";
export { tracedHandler } from "./telemetry/traced_handler.ts";
export { TransactionSession } from "./transactions/session.ts";
