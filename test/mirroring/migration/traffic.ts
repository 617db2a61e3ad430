// Committed and aborted transactions in every codec, to a plain and a compacted topic. It compares
// the two clusters without the code of mirroring.

import { isDeepStrictEqual } from "node:util";
import { type Cluster, text, topic, TransactionError, unwrap } from "@odradek/client";
import type { Batch } from "@odradek/protocol/records/batch";
import { ensureTopics } from "../../harness/topics.ts";
import type { Verdicts } from "../../harness/verdicts.ts";
import { pause } from "../../harness/wait.ts";
import { fetchLog } from "../../harness/wire/partition_log.ts";

export interface TextRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: string | null;
  readonly value: string | null;
}

export const PARTITIONS = [0, 1, 2];
export const [EVENTS, TABLE] = ["events", "table"];
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
const COMPACTED = {
  "cleanup.policy": "compact",
  "segment.ms": "5000",
  "min.cleanable.dirty.ratio": "0.01",
};
const PLANNED_ABORT = new Error("Planned abort");

export class TransactionTraffic {
  /** `positionOf` each committed event. */
  readonly committed = new Set<string>();
  readonly #source: Cluster;

  constructor(source: Cluster) {
    this.#source = source;
  }

  async createTopics(): Promise<void> {
    const partitions = PARTITIONS.length;
    await ensureTopics(this.#source.admin, [
      { name: EVENTS, partitions },
      { name: TABLE, partitions, configs: COMPACTED },
    ]);
  }

  async run(signal: AbortSignal): Promise<void> {
    await Promise.all(CODECS.map((codec) => this.#write(codec, signal)));
  }

  /** Returns the number of records and markers that the source has in `EVENTS`. */
  async compare(mirror: Cluster, verdicts: Verdicts): Promise<number> {
    const both = <T>(read: (cluster: Cluster) => Promise<T>) =>
      Promise.all([read(this.#source), read(mirror)]);
    const [source, copy] = await both((cluster) => batchesOf(cluster, EVENTS));
    const bytesOf = (batches: Batch[]) => Buffer.concat(batches.map(({ bytes }) => bytes));
    const distinct = (field: "codec" | "leaderEpoch") =>
      new Set(copy.map((one) => one[field])).size;
    const seen = `${copy.length} batches, in ${distinct("leaderEpoch")} leader epochs`;
    verdicts.add("the logs have the same bytes", bytesOf(source).equals(bytesOf(copy)), seen);
    verdicts.add("all codecs occur", distinct("codec") === CODECS.length, `${distinct("codec")}`);
    const visible = new Set((await readCommitted(mirror, EVENTS)).map(positionOf));
    verdicts.none(`exactly the ${this.committed.size} committed records are visible`, [
      ...visible.symmetricDifference(this.committed),
    ]);
    const [original, copied] = await both((cluster) => readCommitted(cluster, TABLE));
    const isCompacted = Math.max(original.length, copied.length) < this.committed.size;
    verdicts.add(
      "both sides have compacted",
      isCompacted,
      `${original.length} and ${copied.length} records`,
    );
    const table = tableOf(copied);
    verdicts.add(
      "the tables are equal",
      isDeepStrictEqual(tableOf(original), table),
      `${table.size} keys`,
    );
    return source.reduce((sum, { recordCount }) => sum + recordCount, 0);
  }

  async #write(compression: (typeof CODECS)[number], signal: AbortSignal): Promise<void> {
    await using producer = this.#source.producer({ transactionalId: compression, compression });
    for (let n = 0; !signal.aborted; n++) {
      const value = `${compression}-${n}`.padEnd(1000, ".");
      const events = Array.from({ length: 30 }, (_, i) => {
        return { topic: EVENTS, partition: i % PARTITIONS.length, key: `${i}-${n % 2}`, value };
      });
      const rows = events.map((one, i) => ({
        ...one,
        topic: TABLE,
        value: (n + i) % 7 ? value : null,
      }));
      try {
        const written = await producer.transaction(async ({ sendAll }) => {
          const [deliveries] = await Promise.all([sendAll(events), sendAll(rows)]);
          await pause(2000);
          if (n % 4 === 1) throw PLANNED_ABORT;
          return deliveries;
        });
        for (const one of written) this.committed.add(positionOf(one));
      } catch (error) {
        const isAborted = error instanceof TransactionError && error.kind === "aborted";
        if (error !== PLANNED_ABORT && !isAborted) throw error;
      }
    }
  }
}

export function positionOf({
  partition,
  offset,
}: Pick<TextRecord, "partition" | "offset">): string {
  return `${partition} ${offset}`;
}

export async function readCommitted(cluster: Cluster, name: string): Promise<TextRecord[]> {
  const records: TextRecord[] = [];
  const options = { until: "end", isolationLevel: "read_committed" } as const;
  for await (const batch of cluster.read(topic(name, { key: text, value: text }), options)) {
    for (const { partition, offset, timestamp, key, value } of batch) {
      records.push({ partition, offset, timestamp, key, value });
    }
  }
  return records;
}

async function batchesOf(cluster: Cluster, topic: string): Promise<Batch[]> {
  const isolationLevel = "read_uncommitted";
  const logs = PARTITIONS.map(async (partition) => {
    const query = { topic, partition, timestamp: -1 };
    const [end] = (await cluster.admin.listOffsets([query], { isolationLevel })).values();
    return await fetchLog(cluster, { ...query, from: 0, to: unwrap(end).offset, isolationLevel });
  });
  return (await Promise.all(logs)).flatMap(({ batches }) => batches);
}

function tableOf(records: readonly TextRecord[]): Map<string | null, TextRecord> {
  return new Map(records.map((record) => [record.key, record]));
}
