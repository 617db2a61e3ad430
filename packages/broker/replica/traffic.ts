// The traffic of a topic on this broker: plain numbers that requests add to, and that metrics read.
// A node may have very many partitions, so each counts only its bytes (`Replica.bytesIn`).

export const TRAFFIC = [
  "messagesIn",
  "bytesIn",
  "bytesOut",
  "bytesRejected",
  "produceRequests",
  "fetchRequests",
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

export class Traffic implements Record<TrafficName, number> {
  messagesIn = 0;
  bytesIn = 0;
  /** To consumers. */
  bytesOut = 0;
  /** Of batches that are too large. */
  bytesRejected = 0;
  produceRequests = 0;
  fetchRequests = 0;
  failedProduceRequests = 0;
  failedFetchRequests = 0;
  /** From leaders, and to followers. */
  replicationBytesIn = 0;
  replicationBytesOut = 0;
  shareFetchRequests = 0;
  failedShareFetchRequests = 0;
  shareAcknowledgeRequests = 0;
  failedShareAcknowledgeRequests = 0;

  add(other: Traffic): void {
    for (const name of TRAFFIC) this[name] += other[name];
  }
}
