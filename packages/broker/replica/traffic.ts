// The traffic of a topic on this broker: plain numbers that requests add to, and that metrics read.
// A node may have very many partitions, so each counts only its bytes (`Replica.bytesIn`).

import type { ErrorName } from "@odradek/protocol/errors";

export const TRAFFIC = [
  "messagesIn",
  "bytesIn",
  "bytesOut",
  "bytesRejected",
  "produceRequests",
  "fetchRequests",
  "rejectedProduceRequests",
  "failedProduceRequests",
  "failedFetchRequests",
  "replicationBytesIn",
  "replicationBytesOut",
  "shareFetchRequests",
  "failedShareFetchRequests",
  "shareAcknowledgeRequests",
  "failedShareAcknowledgeRequests",
] as const;
export type TrafficName = (typeof TRAFFIC)[number];

/** Kafka's FailedProduceRequests and FailedFetchRequests leave out these errors. */
const EXPECTED = [
  "UNKNOWN_TOPIC_OR_PARTITION",
  "NOT_LEADER_OR_FOLLOWER",
  "KAFKA_STORAGE_ERROR",
] as const;
const TOO_LARGE = new Set<ErrorName>(["MESSAGE_TOO_LARGE", "RECORD_LIST_TOO_LARGE"]);
const EXPECTED_IN_PRODUCE = new Set<ErrorName>([...EXPECTED, ...TOO_LARGE, "CORRUPT_MESSAGE"]);
const EXPECTED_IN_FETCH = new Set<ErrorName>([
  ...EXPECTED,
  "UNKNOWN_LEADER_EPOCH",
  "FENCED_LEADER_EPOCH",
  "REPLICA_NOT_AVAILABLE",
  "INCONSISTENT_TOPIC_ID",
  "OFFSET_OUT_OF_RANGE",
  "OFFSET_MOVED_TO_TIERED_STORAGE",
]);

export class Traffic implements Record<TrafficName, number> {
  messagesIn = 0;
  bytesIn = 0;
  /** To consumers. */
  bytesOut = 0;
  /** Of batches that are too large. */
  bytesRejected = 0;
  produceRequests = 0;
  fetchRequests = 0;
  /** With any error, unlike `failedProduceRequests`. */
  rejectedProduceRequests = 0;
  failedProduceRequests = 0;
  failedFetchRequests = 0;
  /** From leaders, and to followers. */
  replicationBytesIn = 0;
  replicationBytesOut = 0;
  shareFetchRequests = 0;
  failedShareFetchRequests = 0;
  shareAcknowledgeRequests = 0;
  failedShareAcknowledgeRequests = 0;

  /** Counts a batch that the broker has built itself: coordinator records or a marker. */
  countOwnAppend(records: number, bytes: number): void {
    this.produceRequests++;
    this.messagesIn += records;
    this.bytesIn += bytes;
  }

  countProduceError(error: ErrorName, bytes: number): void {
    this.rejectedProduceRequests++;
    if (TOO_LARGE.has(error)) this.bytesRejected += bytes;
    if (!EXPECTED_IN_PRODUCE.has(error)) this.failedProduceRequests++;
  }

  countFetchError(error: ErrorName): void {
    if (!EXPECTED_IN_FETCH.has(error)) this.failedFetchRequests++;
  }

  add(other: Traffic): void {
    for (const name of TRAFFIC) this[name] += other[name];
  }
}
