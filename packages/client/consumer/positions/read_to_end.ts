// Reads partitions up to the end offsets that they have when the read starts.

import { keyOf, type TopicPartition, unlessAborted } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { Fetcher } from "../fetcher.ts";
import { askOffsets, OFFSET_TIMES } from "../offsets.ts";
import type { IsolationLevel } from "../record.ts";
import { recordsBefore } from "../records/limited_records.ts";
import type { RawRecords } from "../records/raw_records.ts";

export interface ReadToEndOptions {
  readonly cluster: Connections;
  /** The partitions are already assigned to it. */
  readonly fetcher: Fetcher;
  readonly partitions: readonly TopicPartition[];
  readonly isolationLevel: IsolationLevel;
  readonly signal: AbortSignal;
}

interface PartitionEnd extends TopicPartition {
  readonly offset: number;
}

/** Throws like `Fetcher.next`, and if the end offsets are unavailable for `callTimeoutMs`. */
export async function* readToEnd(options: ReadToEndOptions): AsyncGenerator<RawRecords, void> {
  const { fetcher, signal } = options;
  yield* readUpTo(fetcher, await unlessAborted(endsOf(options), signal), signal);
}

/** Reads the batches that begin below these offsets. Throws like `Fetcher.next`. */
export async function* readUpTo(
  fetcher: Fetcher,
  offsets: readonly PartitionEnd[],
  signal: AbortSignal,
): AsyncGenerator<RawRecords, void> {
  const ends = new Map(offsets.map((end) => [keyOf(end), end]));
  const finishIfAt = (end: PartitionEnd, position: number | undefined): void => {
    if (position === undefined || position < end.offset) return;
    fetcher.unassign(end);
    ends.delete(keyOf(end));
  };
  while (ends.size > 0) {
    signal.throwIfAborted();
    const chunk = fetcher.take();
    if (chunk === undefined) {
      // No chunk is ready, so everything before the fetch positions has been yielded.
      for (const end of ends.values()) finishIfAt(end, fetcher.positionOf(end));
      if (ends.size > 0) await fetcher.wait(signal);
      continue;
    }
    const end = ends.get(keyOf(chunk)) as PartitionEnd;
    finishIfAt(end, chunk.nextOffset);
    for await (const records of chunk.records()) {
      if (records.firstOffset >= end.offset) break;
      yield recordsBefore(records, end.offset);
    }
  }
}

function endsOf(options: ReadToEndOptions): Promise<PartitionEnd[]> {
  const { cluster, partitions, isolationLevel, signal } = options;
  const queries = partitions.map((which) => ({ ...which, timestamp: OFFSET_TIMES.latest }));
  const attempt = async (): Promise<PartitionEnd[]> => {
    const ends: PartitionEnd[] = [];
    for (const [which, found] of await askOffsets(cluster, queries, { isolationLevel })) {
      if (found instanceof Error) throw found;
      ends.push({ ...which, offset: found.offset });
    }
    return ends;
  };
  return cluster.persist(attempt, { signal });
}
