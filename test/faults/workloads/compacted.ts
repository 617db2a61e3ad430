// Overwrites and deletes keys of a compacted topic. Compaction removes records on purpose, so this
// topic is not in the history: at the end each key must have its last acknowledged value.

import { type Cluster, type NewTopic, type Producer, text, topic } from "@odradek/client";
import type { ActiveWorkload, Load, Workload } from "./workload.ts";

export interface CompactedOptions {
  /** `COMPACTED_TOPIC`, or a variant of it with the same name. */
  readonly topic: NewTopic;
  /** Default: 5000. */
  readonly keys?: number;
  /** Between two batches of updates. Default: 500. */
  readonly intervalMs?: number;
}

const PARTITIONS = 3;
const RECORDS_PER_STEP = 50;
const VALUE_BYTES = 1000;
const DELETE_ONE_IN = 10;
const READ_MS_MAX = 120_000;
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

export function compacted(options: CompactedOptions): Workload {
  return { name: TABLE.name, topics: [options.topic], start: (load) => start(load, options) };
}

function start(load: Load, { keys = 5000, intervalMs = 500 }: CompactedOptions): ActiveWorkload {
  const { random, stalls, totals } = load.run;
  /** By key: the last acknowledged version, then later ones whose outcome is unknown. */
  const allowed = new Map<string, Version[]>();
  /** Like `allowed`, but a copy may also have any version that was sent after its checkpoint. */
  const checkpoints: Map<string, Version[]>[] = [];
  let [lastVersion, acknowledged] = [0, 0];
  const update = async (producer: Producer): Promise<void> => {
    const updates = new Map<string, Version>();
    while (updates.size < RECORDS_PER_STEP) {
      const isDelete = random.below(DELETE_ONE_IN) === 0;
      updates.set(`${random.below(keys)}`, isDelete ? null : ++lastVersion);
    }
    const records = [...updates].map(([key, version]) => {
      for (const versions of [allowed, ...checkpoints]) {
        versions.set(key, [...(versions.get(key) ?? [null]), version]);
      }
      return { key, value: version === null ? null : `${version}`.padEnd(VALUE_BYTES, noise()) };
    });
    stalls.waiting(ACTIVITY);
    await producer.sendAll(TABLE, records);
    stalls.progressed(ACTIVITY);
    for (const [key, version] of updates) allowed.set(key, [version]);
    acknowledged += records.length;
  };
  const updateAll = async (): Promise<void> => {
    await using cluster = load.connect();
    await using producer = cluster.producer({ compression: "lz4", replicationTimeoutMs: 5000 });
    await load.repeat("produce", intervalMs, () => update(producer));
    totals.removedByCompaction += Math.max(0, acknowledged - (await verifyTable(cluster, allowed)));
  };
  return {
    finished: updateAll(),
    progress: () => acknowledged,
    checkpoint() {
      const versions = new Map(allowed);
      checkpoints.push(versions);
      return (copy) => verifyTable(copy, versions);
    },
  };
}

/** Incompressible padding, so that segments fill and roll. */
function noise(): string {
  return ` ${Buffer.from(crypto.getRandomValues(new Uint8Array(VALUE_BYTES))).toString("base64")}`;
}

/** Returns the number of records in the topic. */
async function verifyTable(cluster: Cluster, allowed: Map<string, Version[]>): Promise<number> {
  const table = new Map<string, Version>();
  const signal = AbortSignal.timeout(READ_MS_MAX);
  let count = 0;
  for await (const batch of cluster.read(TABLE, { until: "end", signal })) {
    for (const { key, value, offset } of batch) {
      const version = value === null ? null : Number.parseInt(value, 10);
      if (version !== null && version <= (table.get(`${key}`) ?? 0)) {
        const where = `${TABLE.name}-${batch.partition} ${offset}`;
        throw new Error(`Duplicated or reordered record at ${where}`);
      }
      table.set(`${key}`, version);
      count++;
    }
  }
  if (signal.aborted) throw new Error(`Cannot read ${TABLE.name} within ${READ_MS_MAX} ms`);
  const wrong = [...allowed]
    .filter(([key, all]) => !all.includes(table.get(key) ?? null))
    .map(([key, all]) => `${key} has version ${table.get(key)}, expected ${JSON.stringify(all)}`);
  if (wrong.length === 0) return count;
  throw new Error(`${wrong.length} wrong keys in ${TABLE.name}: ${wrong.slice(0, 5).join("; ")}`);
}
