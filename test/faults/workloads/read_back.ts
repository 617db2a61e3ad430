// Reads a topic whose values are the history's values, and records the reads.

import { type Cluster, type ConsumerRecord, topic } from "@odradek/client";
import { READ_COMMITTED } from "../../history/events.ts";
import type { HistoryRecorder } from "../../history/recorder.ts";

export interface ReadBack {
  readonly history: HistoryRecorder;
  readonly reader: string;
  readonly topic: string;
  /** By partition: every committed record below this offset must be there. */
  readonly ends: ReadonlyMap<number, number>;
  /** Default: the record's value as a string, without its padding. */
  readonly historyValue?: (record: ConsumerRecord<string>) => string;
  readonly timeoutMs?: number;
}

const READ_MS_MAX = 300_000;
const decoder = new TextDecoder();

/** Reads the committed records of each partition from offset 0. Returns their number. */
export async function readBack(cluster: Cluster, options: ReadBack): Promise<number> {
  const { history, reader, ends, historyValue = unpadded, timeoutMs = READ_MS_MAX } = options;
  const begun = new Set<number>();
  const record = (partition: number, records: [number, string][], to?: number): void => {
    const from = begun.has(partition) ? undefined : 0;
    begun.add(partition);
    const read = { topic: options.topic, partition, records, from, to };
    history.add({ type: "ok", op: "fetch", process: reader, isolation: READ_COMMITTED, ...read });
  };
  const signal = AbortSignal.timeout(timeoutMs);
  const reading = { isolationLevel: READ_COMMITTED, until: "end", signal } as const;
  let count = 0;
  for await (const batch of cluster.read(topic(options.topic), reading)) {
    const records = Array.from(batch, (one): [number, string] => [one.offset, historyValue(one)]);
    record(batch.partition, records);
    count += records.length;
  }
  if (signal.aborted) throw new Error(`Cannot read ${options.topic} within ${timeoutMs} ms`);
  for (const [partition, end] of ends) record(partition, [], end);
  return count;
}

export function unpadded({ value }: { readonly value: Uint8Array | null }): string {
  return decoder.decode(value ?? undefined).trimEnd();
}

/** Raises a partition's offset in a map of offsets. */
export function advance(offsets: Map<number, number>, partition: number, offset: number): void {
  offsets.set(partition, Math.max(offsets.get(partition) ?? 0, offset));
}
