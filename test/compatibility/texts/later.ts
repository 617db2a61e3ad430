// Recordings of what a single node of today does not do yet, by the part of the project that will
// compare them.

import { namesOf } from "./differences.ts";

export const LATER: Readonly<Record<string, string>> = {
  "client metrics": "kafka-client-metrics-alter kafka-client-metrics-describe",
  "`consume` with `group.protocol=consumer`, and the records that it leaves":
    "kafka-console-consumer-group-848 kafka-dump-log-offsets-1",
  "a tool that lists groups of all types": "kafka-groups-list",
  "the records of a share group in `__consumer_offsets`": "kafka-dump-log-offsets-2",
  "transactions":
    "kafka-dump-log-transactions-0 kafka-dump-log-transactions-1 kafka-dump-log-transactions-2",
  "multi-node clusters": `
    kafka-topics-describe-one-down kafka-topics-under-replicated
    kafka-metadata-quorum-replication-one-down`,
  "verifiable clients": "kafka-verifiable-consumer kafka-verifiable-producer",
};

export function laterFiles(): string[] {
  return Object.values(LATER).flatMap(namesOf);
}
