// `@odradek/client/internal`: what `@odradek/kafkajs` and `@odradek/testing` use. It is not a
// public interface, and may change in any release.

export { parseAddresses } from "./addresses.ts";
export { deleteGroups, listGroups } from "./admin/groups.ts";
export { deleteRecords } from "./admin/topics.ts";
export { Cluster } from "./cluster.ts";
export { type ClusterPorts, Connections, type Target } from "./cluster/connections.ts";
export { Coordinator } from "./cluster/coordinator.ts";
export type { Lane } from "./cluster/links.ts";
export type { PartitionView, TopicView } from "./cluster/view.ts";
export { Chunk } from "./consumer/chunk.ts";
export { visibleBatches } from "./consumer/committed.ts";
export { Fetcher } from "./consumer/fetcher.ts";
export { askOffsets, OFFSET_TIMES } from "./consumer/offsets.ts";
export type { IsolationLevel, StartOffset } from "./consumer/record.ts";
export { RawRecords } from "./consumer/records/raw_records.ts";
export type { UnpackedBatch } from "./consumer/records/record_walk.ts";
export {
  commitOffsets,
  type Committer,
  fetchOffsets,
  type GroupOffset,
  NOBODY,
} from "./groups/offsets.ts";
export { ClassicProtocol } from "./groups/protocols/classic_protocol.ts";
export type {
  EmbeddedProtocol,
  EncodedAssignment,
  JoinedGroup,
  OfferedAssignor,
} from "./groups/protocols/embedded_protocol.ts";
export type { MemberSubscription } from "./groups/protocols/member_protocol.ts";
export { murmur2 } from "./producer/murmur2.ts";
export { PartitionQueue } from "./producer/partition_queue.ts";
export { type BatchTerms, PendingBatch } from "./producer/pending_batch.ts";
export { Sender } from "./producer/sender.ts";
export { SendBuffer } from "./producer/sending/send_buffer.ts";
export type { WrittenBatch } from "./producer/sending/send_call.ts";
export { BrokerRefused, ClusterClosed, mayRetry, throwIfRefused } from "./refused.ts";
export { text } from "./serdes/serde.ts";
export { topic } from "./serdes/topic.ts";
export { TransactionSession } from "./transactions/session.ts";
