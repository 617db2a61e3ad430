// The mixed load of a soak.

import type { NewTopic } from "@odradek/client";
import { BULK_TOPIC, type BulkOptions, bulk, SMALL_BULK_TOPIC } from "../../workloads/bulk.ts";
import { churn } from "../../workloads/churn.ts";
import { COMPACTED_TOPIC, compacted } from "../../workloads/compacted.ts";
import { numbered } from "../../workloads/numbered.ts";
import {
  SMALL_TRANSACTIONS_TOPIC,
  TRANSACTIONS_TOPIC,
  transactions,
} from "../../workloads/transactions.ts";
import { replicated, type Workload, withConfigs } from "../../workloads/workload.ts";

export type Rate = Pick<BulkOptions, "bytesPerSecond" | "durationMs">;

/** Its group has the same name. */
export const GROUP_TOPIC: NewTopic = replicated({ name: "steady", partitions: 6 });
const GROUP = { id: GROUP_TOPIC.name, members: 2, replaceMs: 20_000 };

export function mixedLoad(rate: Rate): Workload[] {
  return [
    // On a cluster with TLS this one stays on plaintext, to cover both.
    numbered({ topic: GROUP_TOPIC, recordsPerSecond: 10, group: GROUP, endpoint: "operator" }),
    transactions({ topic: replicated(TRANSACTIONS_TOPIC) }),
    bulk({ ...rate, topic: replicated(BULK_TOPIC) }),
    compacted({ topic: replicated(COMPACTED_TOPIC) }),
    churn(),
  ];
}

/**
 * Has fewer partitions and a sixth of the requests, so that six nodes fit on one core. Tiered and
 * compacted segments roll once per cycle.
 */
export function featureLoad(rate: Rate, cycleMs: number): Workload[] {
  const rolling = (topic: NewTopic) =>
    withConfigs(replicated(topic), { "segment.ms": `${cycleMs}` });
  const tiered = (topic: NewTopic): NewTopic =>
    withConfigs(rolling(topic), {
      "remote.storage.enable": "true",
      // Shorter than a fault, so that a follower can fall behind its leader's local log.
      "local.retention.ms": `${Math.ceil(cycleMs / 3)}`,
    });
  return [
    numbered({ topic: GROUP_TOPIC, recordsPerSecond: 10 / 6, group: GROUP }),
    transactions({ topic: tiered(SMALL_TRANSACTIONS_TOPIC), intervalMs: 480 }),
    bulk({ ...rate, topic: tiered(SMALL_BULK_TOPIC), intervalMs: 3000 }),
    compacted({ topic: rolling(COMPACTED_TOPIC), keys: 834, intervalMs: 3000 }),
    churn({ topicIntervalMs: 30_000, connectionIntervalMs: 1200 }),
  ];
}
