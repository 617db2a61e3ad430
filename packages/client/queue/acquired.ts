// Matches the offsets that a share fetch has acquired with the records in its batches. A response
// has whole batches, so other records in them belong to other members.

import { safeInteger, type TopicPartition } from "@odradek/base";
import { Chunk } from "../consumer/chunk.ts";
import type { ConsumerRecord } from "../consumer/record.ts";
import type { DeliveredRange } from "./locks.ts";

export interface FetchedShare {
  readonly records: Uint8Array | null;
  readonly acquiredRecords: readonly {
    readonly firstOffset: bigint;
    readonly lastOffset: bigint;
    readonly deliveryCount: number;
  }[];
}

export interface Acquired extends DeliveredRange {
  /**
   * "gap": transaction markers, or offsets that compaction has removed. "release": offsets beyond
   * the batches of the response, which may have records.
   */
  readonly content: ConsumerRecord | "gap" | "release";
}

/** Covers every acquired offset once, in order. Throws Fault "corrupt" and Malformed. */
export async function acquiredOf(of: TopicPartition, fetched: FetchedShare): Promise<Acquired[]> {
  const ranges = fetched.acquiredRecords
    .map(({ firstOffset, lastOffset, deliveryCount }) => ({
      firstOffset: safeInteger(firstOffset),
      lastOffset: safeInteger(lastOffset),
      deliveryCount,
    }))
    .sort((a, b) => a.firstOffset - b.firstOffset);
  const offset = ranges[0]?.firstOffset;
  if (offset === undefined) return [];
  const bytes = fetched.records ?? new Uint8Array(0);
  const chunk = new Chunk({ of, offset, bytes, aborted: [], highWatermark: 0, readableEnd: 0 });
  const records = await recordsIn(chunk, ranges);
  const acquired: Acquired[] = [];
  let index = 0;
  for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
    let next = firstOffset;
    const cover = (last: number, content: Acquired["content"]): void => {
      if (last < next) return;
      acquired.push({ firstOffset: next, lastOffset: last, deliveryCount, content });
      next = last + 1;
    };
    for (let one = records[index]; one && one.offset <= lastOffset; one = records[++index]) {
      cover(one.offset - 1, "gap");
      cover(one.offset, one);
    }
    cover(Math.min(lastOffset, chunk.nextOffset - 1), "gap");
    cover(lastOffset, "release");
  }
  return acquired;
}

async function recordsIn(
  chunk: Chunk,
  ranges: readonly DeliveredRange[],
): Promise<ConsumerRecord[]> {
  const records: ConsumerRecord[] = [];
  let index = 0;
  for await (const some of chunk.records()) {
    for (const record of some) {
      let range = ranges[index];
      while (range !== undefined && range.lastOffset < record.offset) range = ranges[++index];
      if (range === undefined) return records;
      if (record.offset >= range.firstOffset) records.push(record);
    }
  }
  return records;
}
