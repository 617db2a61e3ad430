// Computes the lag of a group in a partition. It does not load the client, because brokers use it
// for their metrics.

import { type Clock, keyOf, type TopicPartition } from "@odradek/base";
import { type Position, positionKey, type RecordTimes } from "./record_times.ts";

/** Null means unknown, here and in `PartitionLag`. */
export interface GroupPosition extends TopicPartition {
  /** The committed offset, or the start offset of a share group. */
  readonly offset: number | null;
  /** The coordinator counts it for a share group, which finishes records out of order. */
  readonly shareLag?: number | null;
  /** Why the coordinator could not describe a partition of a share group. */
  readonly error?: string | undefined;
}

export interface PartitionLag extends GroupPosition {
  readonly endOffset: number | null;
  /** The first unprocessed offset. A share group counts as if it had finished in order. */
  readonly nextOffset: number | null;
  /** The column LAG. It includes markers, and is negative beyond the end of the log. */
  readonly offsetLag: number | null;
  /** Never negative. `withRecordAges` sets it to 0 if only transaction markers follow. */
  readonly lag: number | null;
  /** The age of the record at `nextOffset`. */
  readonly lagMs: number | null;
}

export interface LogRange {
  /** The log start offset. */
  readonly start: number;
  /** The high watermark. */
  readonly end: number;
}

/** Records below the log start are deleted, so they are not lag. Negative beyond the end. */
export function offsetsBehind(offset: number, { start, end }: LogRange): number {
  return end - Math.max(offset, Math.min(start, end));
}

/** `ranges` is by `keyOf`. */
export function lagAt<P extends GroupPosition>(
  position: P,
  ranges: ReadonlyMap<string, LogRange>,
): P & PartitionLag {
  const { offset, shareLag } = position;
  const range = ranges.get(keyOf(position));
  const endOffset = range?.end ?? null;
  const shareOffset = endOffset === null || shareLag === null ? null : endOffset - (shareLag ?? 0);
  const nextOffset = shareLag === undefined ? offset : shareOffset;
  const offsetLag =
    range === undefined || nextOffset === null
      ? (shareLag ?? null)
      : offsetsBehind(nextOffset, range);
  const lag = offsetLag && Math.max(0, offsetLag);
  return { ...position, endOffset, nextOffset, offsetLag, lag, lagMs: lag === 0 ? 0 : null };
}

/**
 * Reads the next record of each lagging partition. `read` may stop early, so it gets every group's
 * worst partition first. Partitions that it omits are returned unchanged.
 */
export async function withRecordAges<P extends PartitionLag>(
  groups: readonly (readonly P[])[],
  read: (positions: readonly (Position & { readonly lag: number })[]) => Promise<RecordTimes>,
  clock: Clock,
): Promise<P[][]> {
  const nextOf = ({ topic, partition, nextOffset: offset, lag, lagMs }: P) =>
    lag && offset !== null ? { topic, partition, offset, lag, lagMs: lagMs ?? 0 } : undefined;
  const ranked = groups.flatMap((partitions) =>
    partitions
      .flatMap((one) => nextOf(one) ?? [])
      .sort((a, b) => b.lagMs - a.lagMs || b.lag - a.lag)
      .map((next, rank) => ({ ...next, rank })),
  );
  const times = await read(ranked.sort((a, b) => a.rank - b.rank));
  const nowMs = clock.now();
  const aged = (one: P): P => {
    const next = nextOf(one);
    const time = next && times.get(positionKey(next));
    // A share group may have finished the markers but not a record before them.
    const mayHoldEarlier = one.shareLag !== undefined && one.nextOffset !== one.offset;
    if (time === null) return mayHoldEarlier ? one : { ...one, lag: 0, lagMs: 0 };
    return time === undefined || time < 0 ? one : { ...one, lagMs: Math.max(0, nowMs - time) };
  };
  return groups.map((partitions) => partitions.map(aged));
}
