// From times to offsets, as ListOffsets asks. Reads as little as the indexes allow, and never bytes
// that are not in memory yet: old segments are warmed piece by piece.

import { type Batch, batchOf } from "@odradek/protocol/records/batch";
import {
  checkRecordSizes,
  headsOf,
  readLargeBatch,
  type RecordHead,
} from "@odradek/protocol/records/large_batch";
import { smallRecordBytes } from "@odradek/protocol/records/record";
import type { PartitionLog } from "./log.ts";
import { whenWarm } from "./reading/cold.ts";
import type { BatchPlace } from "./segments/places.ts";
import type { Segment } from "./segments/segment.ts";

export interface TimestampedOffset {
  readonly timestamp: number;
  readonly offset: number;
  readonly leaderEpoch: number;
}

/**
 * Finds the first record at or after `timestamp`. Rejects with INVALID_RECORD if an earlier record
 * is larger than the topic allows.
 */
export async function findByTimestamp(
  log: PartitionLog,
  timestamp: number,
): Promise<TimestampedOffset | undefined> {
  for (const segment of log.segments) {
    if (segment.isGone || segment.largestTimestamp.timestamp < timestamp) continue;
    if (log.endOf(segment) <= log.localStartOffset) continue;
    const start = await whenWarm(segment, () => {
      if (segment.isGone) return undefined;
      const from = segment.timeIndex.entryBefore(timestamp)?.offset ?? segment.baseOffset;
      return segment.positionBefore(Math.max(from, log.localStartOffset));
    });
    if (start === undefined) continue;
    const { recordBytesMax } = log.config;
    const found = await findRecord({
      segment,
      start,
      recordBytesMax,
      isBatch: (place) =>
        place.maxTimestamp >= timestamp && place.lastOffset >= log.localStartOffset,
      isRecord: (record) => record.timestamp >= timestamp && record.offset >= log.localStartOffset,
    });
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * The first record that has the largest timestamp of all; undefined if the log is empty. As in
 * Kafka, one that lies below the start counts until its segment is removed.
 */
export async function findLargestTimestamp(
  log: PartitionLog,
): Promise<TimestampedOffset | undefined> {
  let segment: Segment | undefined;
  for (const one of log.segments) {
    if (one.sizeBytes === 0) continue;
    if (
      segment === undefined ||
      one.largestTimestamp.timestamp > segment.largestTimestamp.timestamp
    ) {
      segment = one;
    }
  }
  if (segment === undefined) return undefined;
  const { timestamp, offset } = segment.largestTimestamp;
  const holder = segment;
  const start = await whenWarm(holder, () => (holder.isGone ? 0 : holder.positionBefore(offset)));
  return await findRecord({
    segment,
    start,
    recordBytesMax: log.config.recordBytesMax,
    isBatch: (place) => place.maxTimestamp === timestamp,
    isRecord: (record) => record.timestamp === timestamp,
  });
}

interface Search {
  readonly segment: Segment;
  /** A position at which a batch begins. */
  readonly start: number;
  readonly recordBytesMax: number;
  readonly isBatch: (place: BatchPlace) => boolean;
  readonly isRecord: (record: Omit<TimestampedOffset, "leaderEpoch">) => boolean;
}

async function findRecord(search: Search): Promise<TimestampedOffset | undefined> {
  const { segment, start } = search;
  for (let position = start; !segment.isGone && position < segment.sizeBytes; ) {
    const step = await whenWarm(segment, () => searchStep(search, position));
    if (step === undefined) return undefined;
    const found = step.batch && (await recordIn(step.batch, search));
    if (found !== undefined) return found;
    position = step.end;
  }
  return undefined;
}

interface SearchStep {
  /** A copy of the first batch that matches; undefined: this step has found none. */
  readonly batch: Batch | undefined;
  /** The position at which the search continues. */
  readonly end: number;
}

/** Returns undefined at the end of the segment, or if it was removed. */
function searchStep({ segment, isBatch }: Search, start: number): SearchStep | undefined {
  if (segment.isGone) return undefined;
  for (const place of segment.places(start)) {
    const { position, sizeBytes } = place;
    const end = position + sizeBytes;
    if (isBatch(place)) return { batch: batchOf(segment.copy(position, sizeBytes)), end };
    if (end >= start + STEP_BYTES) return { batch: undefined, end };
  }
  return undefined;
}

/** Looked through before the thread's other work gets its turn. */
const STEP_BYTES = 1024 * 1024;

/** The first record of a batch that matches. Rejects as `findByTimestamp`. */
export async function recordIn(
  batch: Batch,
  search: Pick<Search, "recordBytesMax" | "isRecord">,
): Promise<TimestampedOffset | undefined> {
  const { recordBytesMax } = search;
  if (batch.timestampType === "NoTimestampType") return undefined;
  const records = smallRecordBytes(batch);
  if (records !== undefined) {
    if (batch.codec > 0) checkRecordSizes(records, recordBytesMax);
    return recordAmong(headsOf(records), batch, search);
  }
  for await (const some of readLargeBatch(batch, recordBytesMax)) {
    const found = recordAmong(headsOf(some), batch, search);
    if (found !== undefined) return found;
  }
  return undefined;
}

function recordAmong(
  heads: Iterable<RecordHead>,
  { baseOffset, baseTimestamp, maxTimestamp, timestampType, leaderEpoch }: Batch,
  { isRecord }: Pick<Search, "isRecord">,
): TimestampedOffset | undefined {
  const isAppendTime = timestampType === "LogAppendTime";
  for (const { offsetDelta, timestampDelta } of heads) {
    const timestamp = isAppendTime ? maxTimestamp : baseTimestamp + timestampDelta;
    const offset = baseOffset + offsetDelta;
    if (isRecord({ timestamp, offset })) return { timestamp, offset, leaderEpoch };
  }
  return undefined;
}
