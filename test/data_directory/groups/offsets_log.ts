// The only partition of __consumer_offsets: waits for it to become idle, and has it compacted.

import { Admin, type Cluster, OFFSET_TIMES, unwrap } from "@odradek/client";
import { pause } from "../../harness/wait.ts";
import { fetchLog, recordsOf } from "../../harness/wire/partition_log.ts";

/** What compaction does with tombstones. */
export type Tombstones = "kept" | "removed";

export interface LogSummary {
  readonly records: number;
  /** Records that a later one with the same key replaces. */
  readonly superseded: number;
  readonly tombstones: number;
}

const PARTITION = { topic: "__consumer_offsets", partition: 0 } as const;
const IDLE_MS = 3000;
const WAIT_MS_MAX = 180_000;
const DAY_MS = 86_400_000;

export async function waitUntilIdle(cluster: Cluster): Promise<void> {
  const deadline = Date.now() + WAIT_MS_MAX;
  for (;;) {
    const before = await endOffset(cluster);
    await pause(IDLE_MS);
    if ((await endOffset(cluster)) === before) return;
    if (Date.now() > deadline) throw new Error("Idle groups keep writing to __consumer_offsets");
  }
}

/**
 * Waits until all present records are compacted. `write` must append to the log, so that segments
 * roll. Afterwards the topic has its former configuration.
 */
export async function compact(
  cluster: Cluster,
  tombstones: Tombstones,
  write: () => Promise<void>,
): Promise<string> {
  const end = await endOffset(cluster);
  const before = await summarize(cluster, end);
  if (before.superseded === 0 || before.tombstones === 0) {
    throw new Error(`There is nothing to compact: ${JSON.stringify(before)}`);
  }
  const set = {
    "segment.ms": "1000",
    "min.cleanable.dirty.ratio": "0",
    "delete.retention.ms": `${tombstones === "kept" ? DAY_MS : 0}`,
  };
  await configure(cluster, { set });
  const deadline = Date.now() + WAIT_MS_MAX;
  for (;;) {
    await write();
    const now = await summarize(cluster, end);
    if (now.superseded === 0 && (now.tombstones === 0) === (tombstones === "removed")) {
      await configure(cluster, { unset: Object.keys(set) });
      return `${before.records} records compacted to ${now.records}, ${now.tombstones} tombstones`;
    }
    if (Date.now() > deadline) throw new Error(`Not compacted: ${JSON.stringify(now)}`);
  }
}

async function configure(
  cluster: Cluster,
  configs: { readonly set: Record<string, string> } | { readonly unset: string[] },
): Promise<void> {
  const change = { type: "topic", name: PARTITION.topic, ...configs } as const;
  unwrap((await new Admin(cluster).alterConfigs([change])).get(change));
}

async function endOffset(cluster: Cluster): Promise<number> {
  const query = { ...PARTITION, timestamp: OFFSET_TIMES.latest };
  return unwrap((await new Admin(cluster).listOffsets([query])).get(query)).offset;
}

async function summarize(cluster: Cluster, to: number): Promise<LogSummary> {
  const request = { ...PARTITION, from: 0, to, isolationLevel: "read_uncommitted" } as const;
  const records = recordsOf(await fetchLog(cluster, request), 0).filter((one) => one.offset < to);
  const keys = new Set(records.map(({ key }) => key?.toHex()));
  const tombstones = records.filter(({ value }) => value === null).length;
  return { records: records.length, superseded: records.length - keys.size, tombstones };
}
