// `--plant-loss`: makes the cluster lose one acknowledged record, and records that nowhere. The
// scenario has to find the loss by reading, as it would find a real one.

import { type Cluster, type NewTopic, topic, unwrap } from "@odradek/client";
import type { Run } from "./run.ts";
import { connectTo } from "./site.ts";
import { keepsAllRecords } from "./workloads/workload.ts";

/** The first committed record of a partition precedes the faults, so it was acknowledged. */
export async function plantLoss(run: Run): Promise<void> {
  await using cluster = connectTo(run.site.operator);
  for (const candidate of run.topics.filter(keepsAllRecords)) {
    const first = await firstCommitted(cluster, candidate);
    if (first === undefined) continue;
    const cut = { topic: candidate.name, partition: first.partition, offset: first.offset + 1 };
    unwrap((await cluster.admin.deleteRecords([cut])).get(cut));
    return run.log(`planted loss: offset ${first.offset} of ${cut.topic}-${cut.partition}`);
  }
  throw new Error("No workload has a record in a topic without retention and compaction");
}

async function firstCommitted(
  cluster: Cluster,
  { name }: NewTopic,
): Promise<{ readonly partition: number; readonly offset: number } | undefined> {
  const options = { isolationLevel: "read_committed", until: "end" } as const;
  for await (const batch of cluster.read(topic(name), options)) {
    for (const record of batch) return record;
  }
  return undefined;
}
