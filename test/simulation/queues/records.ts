// Decodes the records in responses, and reads whole partitions.

import { readBatches } from "@odradek/protocol/records/batch";
import { readRecords } from "@odradek/protocol/records/record";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { sendOnce } from "./clients.ts";
import type { Model } from "./model.ts";

export interface TextRecord {
  readonly offset: number;
  readonly key: string | undefined;
  readonly value: string | undefined;
  readonly headers: ReadonlyMap<string, string | undefined>;
}

export interface PartitionContents {
  readonly records: readonly TextRecord[];
  readonly endOffset: number;
}

export interface OffsetRange {
  readonly firstOffset: bigint;
  /** Inclusive. */
  readonly lastOffset: bigint;
}

const decoder = new TextDecoder();
const BYTES_MAX = 1 << 20;

export function offsetsOf({ firstOffset, lastOffset }: OffsetRange): number[] {
  const first = Number(firstOffset);
  return Array.from({ length: Number(lastOffset) - first + 1 }, (_, i) => first + i);
}

/** The data records of these batches, by offset. */
export function recordsOf(bytes: Uint8Array | null): Map<number, TextRecord> {
  const records = new Map<number, TextRecord>();
  for (const batch of readBatches(bytes ?? new Uint8Array())) {
    if (batch.isControl) continue;
    for (const { offset, key, value, headers } of readRecords(batch)) {
      const texts = new Map(headers.map((header) => [header.key, textOf(header.value)]));
      records.set(offset, { offset, key: textOf(key), value: textOf(value), headers: texts });
    }
  }
  return records;
}

/** Reads a partition up to its high watermark. Undefined if a request fails. */
export async function readPartition(
  model: Model,
  topic: string,
  partition: number,
): Promise<PartitionContents | undefined> {
  const records: TextRecord[] = [];
  const leader = model.leaderOf(topic, partition);
  let offset = logStartOffset(model, topic, partition);
  for (;;) {
    const partitions = [{ partition, fetchOffset: BigInt(offset), partitionMaxBytes: BYTES_MAX }];
    const body = { maxWaitMs: 0, minBytes: 0, topics: [{ topic, partitions }] };
    const call = { api: Fetch, version: 12, body: { ...body, forgottenTopicsData: [] } };
    const result = (await sendOnce(model, leader, call))?.responses[0]?.partitions[0];
    if (result?.errorCode !== 0) return undefined;
    records.push(...[...recordsOf(result.records).values()].filter((one) => one.offset >= offset));
    const last = [...readBatches(result.records ?? new Uint8Array())].at(-1);
    if (last === undefined) return { records, endOffset: Number(result.highWatermark) };
    offset = last.nextOffset;
  }
}

/** The leader's log start offset; 0 if there is no leader. */
export function logStartOffset(model: Model, topic: string, partition: number): number {
  const leader = model.nodes.machines[model.leaderOf(topic, partition) - 1];
  const replicas = [...(leader?.running?.partitions() ?? [])];
  const replica = replicas.find((one) => one.topic === topic && one.partition === partition);
  return replica?.log.logStartOffset ?? 0;
}

function textOf(bytes: Uint8Array | null): string | undefined {
  return bytes === null ? undefined : decoder.decode(bytes);
}
