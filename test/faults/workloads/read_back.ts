// Reads a topic whose values are the history's values, and records the reads.

import { type Cluster, type ConsumerRecord, topic } from "@odradek/client";
import { type FetchEvent, READ_COMMITTED } from "../../history/events.ts";
import type { HistoryRecorder } from "../../history/recorder.ts";

export interface ReadBack {
  readonly history: HistoryRecorder;
  readonly reader: string;
  readonly topic: string;
  /** The topic's name in the history. Default: `topic`. */
  readonly historyTopic?: string;
  /** By partition: every committed record below this offset must be there. */
  readonly ends: ReadonlyMap<number, number>;
  /** Default: the record's value as a string, without its padding. */
  readonly historyValue?: (record: ConsumerRecord<string>) => string;
  readonly timeoutMs?: number | undefined;
}

export interface ReadRecord {
  readonly partition: number;
  readonly offset: number;
  /** The value in the history. */
  readonly value: string;
}

const READ_MS_MAX = 300_000;
const decoder = new TextDecoder();

/** Reads the committed records of each partition from offset 0. Returns their number. */
export async function readBack(cluster: Cluster, options: ReadBack): Promise<number> {
  const { historyValue = unpadded, timeoutMs = READ_MS_MAX } = options;
  const signal = AbortSignal.timeout(timeoutMs);
  async function* batches(): AsyncGenerator<ReadRecord[]> {
    const reading = { isolationLevel: READ_COMMITTED, until: "end", signal } as const;
    for await (const batch of cluster.read(topic(options.topic), reading)) {
      const { partition } = batch;
      yield Array.from(batch, (one) => ({
        partition,
        offset: one.offset,
        value: historyValue(one),
      }));
    }
    if (signal.aborted) throw new Error(`Cannot read ${options.topic} within ${timeoutMs} ms`);
  }
  return await recordReads(batches(), options);
}

/**
 * Records what any client has read of a whole topic at read_committed, and returns the number of
 * records. Gaps beyond `ends` are allowed, because a restore aborts the transactions that it cuts.
 */
export async function recordReads(
  batches: AsyncIterable<readonly ReadRecord[]> | Iterable<readonly ReadRecord[]>,
  { history, reader, ends, topic, historyTopic = topic }: ReadBack,
): Promise<number> {
  const event = {
    type: "ok",
    op: "fetch",
    topic: historyTopic,
    isolation: READ_COMMITTED,
  } as const;
  const record = (partition: number, read: Pick<FetchEvent, "records" | "from" | "to">): void =>
    history.add({ ...event, process: reader, partition, ...read });
  /** By partition: the offset after the last record, and after the last one below `ends`. */
  const [next, covered] = [new Map<number, number>(), new Map<number, number>()];
  let count = 0;
  for await (const batch of batches) {
    for (const [partition, all] of Map.groupBy(batch, (one) => one.partition)) {
      const [from = 0, end = 0] = [covered.get(partition), ends.get(partition)];
      const required: [number, string][] = [];
      for (const { offset, value } of all) {
        if (offset < (next.get(partition) ?? 0)) {
          throw new Error(
            `${reader} has read ${topic}-${partition} ${offset} twice or out of order`,
          );
        }
        next.set(partition, offset + 1);
        if (offset < end) required.push([offset, value]);
        else record(partition, { from: offset, records: [[offset, value]] });
      }
      const [last] = required.at(-1) ?? [];
      if (last === undefined) continue;
      record(partition, { from, records: required });
      covered.set(partition, last + 1);
    }
    count += batch.length;
  }
  for (const [partition, to] of ends) {
    record(partition, { from: covered.get(partition) ?? 0, records: [], to });
  }
  return count;
}

export function unpadded({ value }: { readonly value: Uint8Array | null }): string {
  return decoder.decode(value ?? undefined).trimEnd();
}

/** Raises a partition's offset in a map of offsets. */
export function advance(offsets: Map<number, number>, partition: number, offset: number): void {
  offsets.set(partition, Math.max(offsets.get(partition) ?? 0, offset));
}
