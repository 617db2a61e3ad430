// Overwrites and deletes keys of a compacted topic. Compaction removes records on purpose, so this
// topic is not in the history: at the end each key must have its last acknowledged value.

import { type Cluster, type NewTopic, text, topic } from "@odradek/client";
import { connectClient } from "../connection.ts";
import type { Soak } from "../soak.ts";

const PARTITIONS = 3;
const KEYS = 5000;
const RECORDS_PER_STEP = 50;
const VALUE_BYTES = 1000;
const INTERVAL_MS = 500;
const DELETE_ONE_IN = 10;
const READ_MS_MAX = 120_000;
const END_KEY = "end";
const ACTIVITY = "writing the compacted topic";
const TABLE = topic("compacted", { value: text });

export const COMPACTED_TOPIC: NewTopic = {
  name: TABLE.name,
  partitions: PARTITIONS,
  configs: {
    "cleanup.policy": "compact",
    "segment.bytes": `${1 << 20}`,
    "min.cleanable.dirty.ratio": "0.2",
    "delete.retention.ms": "300000",
    "file.delete.delay.ms": "5000",
  },
};

/** Null: the key is deleted. */
type Version = number | null;

/** Resolves, after the final check, with the number of records that compaction has removed. */
export async function runCompacted(soak: Soak): Promise<number> {
  await using cluster = connectClient(soak);
  await using producer = cluster.producer({ compression: "lz4", replicationTimeoutMs: 5000 });
  /** By key: the last acknowledged version, then later ones whose outcome is unknown. */
  const allowed = new Map<string, Version[]>();
  let [lastVersion, acknowledged] = [0, 0];
  await soak.repeat("produce", INTERVAL_MS, async () => {
    const updates = new Map<string, Version>();
    while (updates.size < RECORDS_PER_STEP) {
      const isDelete = soak.random.below(DELETE_ONE_IN) === 0;
      updates.set(`${soak.random.below(KEYS)}`, isDelete ? null : ++lastVersion);
    }
    const records = [...updates].map(([key, version]) => {
      allowed.set(key, [...(allowed.get(key) ?? [null]), version]);
      return { key, value: version === null ? null : `${version}`.padEnd(VALUE_BYTES, noise()) };
    });
    soak.stalls.waiting(ACTIVITY);
    await producer.sendAll(TABLE, records);
    soak.stalls.progressed(ACTIVITY);
    for (const [key, version] of updates) allowed.set(key, [version]);
    acknowledged += records.length;
  });
  for (let partition = 0; partition < PARTITIONS; partition++) {
    await producer.send(TABLE, { partition, key: END_KEY, value: "" });
  }
  const { table, count } = await readTable(soak, cluster);
  const wrong = [...allowed].filter(([key, all]) => !all.includes(table.get(key) ?? null));
  for (const [key, all] of wrong.slice(0, 5)) {
    const found = `key ${key} has version ${table.get(key)}, expected ${JSON.stringify(all)}`;
    soak.fail(`${wrong.length} wrong keys in the compacted topic: ${found}`);
  }
  return Math.max(0, acknowledged - count);
}

/** Incompressible padding, so that segments fill and roll. */
function noise(): string {
  return ` ${Buffer.from(crypto.getRandomValues(new Uint8Array(VALUE_BYTES))).toString("base64")}`;
}

async function readTable(soak: Soak, cluster: Cluster) {
  const table = new Map<string, Version>();
  let [count, ended] = [0, 0];
  for await (const batch of cluster.read(TABLE, { signal: AbortSignal.timeout(READ_MS_MAX) })) {
    for (const { key, value, offset } of batch) {
      if (key === END_KEY) {
        ended++;
        continue;
      }
      const version = value === null ? null : Number.parseInt(value, 10);
      if (version !== null && version <= (table.get(`${key}`) ?? 0)) {
        soak.fail(`duplicated or reordered record at ${TABLE.name}-${batch.partition} ${offset}`);
      }
      table.set(`${key}`, version);
      count++;
    }
    if (ended === PARTITIONS) return { table, count };
  }
  throw new Error(`Cannot read the compacted topic to its end within ${READ_MS_MAX} ms`);
}
