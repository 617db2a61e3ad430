// What partitions remember of those who write to them (KIP-664). It is told on request only: where
// clients come and go, there are very many.

import { type Admin, BrokerRefused, type TopicPartition } from "@odradek/client";
import type { ReportStep } from "@odradek/operations/diagnosis/collect/step";
import { chunks, jsonLines } from "@odradek/operations/diagnosis/collect/lines";
import {
  type LiveCluster,
  nodeName,
  nodeSource,
} from "@odradek/operations/diagnosis/collect/live_cluster";
import { partitionsLedBy } from "@odradek/operations/topic_metadata";

const LIMIT_MS = 30_000;
const PARTITIONS_PER_REQUEST = 500;

export function producerSteps(live: LiveCluster): ReportStep[] {
  const brokers = live.nodes.filter(({ role }) => role === "broker");
  return brokers.map((node) => ({
    section: "groups",
    isOfBrokers: true,
    name: `producers of ${nodeName(node)}`,
    folder: "groups/",
    source: nodeSource(node),
    limitMs: LIMIT_MS,
    async collect(save) {
      if (node.trouble !== undefined) throw new Error(node.trouble);
      const led = partitionsLedBy(node.id, await live.topics());
      await save(`groups/producers-${node.id}.jsonl`, jsonLines(producers(live.admin, led)));
    },
  }));
}

/** A line for each partition that knows some, and for each that may not be asked. */
async function* producers(admin: Admin, led: readonly TopicPartition[]) {
  for (const some of chunks(led, PARTITIONS_PER_REQUEST)) {
    for (const [place, told] of await admin.describeProducers(some)) {
      if (told instanceof BrokerRefused) yield { ...place, refusal: told };
      else if (told.length > 0) yield { ...place, producers: told };
    }
  }
}
