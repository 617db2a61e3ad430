// What every run ends with: replicas that are in sync again, a group that has read all there is.

import { type Admin, OFFSET_TIMES, unwrap } from "@odradek/client";
import { pause } from "../harness/wait.ts";
import type { Target, Workload } from "./workload.ts";

const LOOK_MS = 200;
const LAST_READ_MS_MAX = 60_000;

/** Until each partition has so many replicas in sync. What is wrong if that takes too long. */
export async function untilInSync(
  admin: Admin,
  { topic, replicas, msMax }: {
    readonly topic: string;
    readonly replicas: number;
    readonly msMax: number;
  },
): Promise<string[]> {
  const deadline = Date.now() + msMax;
  for (;;) {
    // A cluster that does not answer yet is asked again.
    const inSync = await inSyncCounts(admin, topic).catch((error: unknown) => `${error}`);
    if (Array.isArray(inSync) && inSync.every((count) => count === replicas)) return [];
    if (Date.now() > deadline) return [`in sync, by partition, of ${replicas} replicas: ${inSync}`];
    await pause(LOOK_MS);
  }
}

/** By partition. */
async function inSyncCounts(admin: Admin, topic: string): Promise<number[]> {
  const { partitions } = unwrap((await admin.describeTopics([topic])).get(topic));
  return partitions.map(({ inSyncReplicas }) => inSyncReplicas.length);
}

/** Resolves when the group has read everything there is. */
export async function untilRead(
  admin: Admin,
  workload: Workload,
  { topic, partitions }: Pick<Target, "topic" | "partitions">,
): Promise<void> {
  const queries = Array.from({ length: partitions }, (_, partition) => (
    { topic, partition, timestamp: OFFSET_TIMES.latest }
  ));
  const offsets = await admin.listOffsets(queries);
  const ends = queries.map((query) => unwrap(offsets.get(query)).offset);
  const deadline = Date.now() + LAST_READ_MS_MAX;
  while (!workload.hasReadUpTo(ends)) {
    if (Date.now() > deadline) throw new Error(`The group does not read up to ${ends.join(", ")}`);
    await pause(LOOK_MS);
  }
}
