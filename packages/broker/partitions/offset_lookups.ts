// The lookups of a ListOffsets request and their results, as rows in arrays of numbers. A lag
// exporter names thousands of partitions: an object for each would survive garbage collections, and
// be cloned field by field for another reactor.

import type { PartitionRef, Uuid } from "@odradek/base";
import type { CallOutcome, Refused } from "../calls/refused.ts";
import type { OffsetAtTime, OffsetQuestion } from "../replica/reading/offsets.ts";

export type OffsetCall = PartitionRef & OffsetQuestion;
/** The fields that all lookups of a request share. */
export type SharedFields = Omit<OffsetQuestion, "timestamp" | "leaderEpoch">;

export interface OffsetLookups {
  readonly options: SharedFields;
  readonly topicIds: Uuid[];
  /** For each row: the index in `topicIds`, the partition, the timestamp and the leader epoch. */
  readonly cells: number[];
}

export interface FoundOffsets {
  /** For each row without an error: the timestamp, the offset and its leader epoch. */
  readonly cells: number[];
  /** By row. */
  readonly errors: Map<number, Refused>;
}

const LOOKUP_CELLS = 4;
const FOUND_CELLS = 3;

export function newLookups(options: SharedFields): OffsetLookups {
  return { options, topicIds: [], cells: [] };
}

export function lookupCount({ cells }: OffsetLookups): number {
  return cells.length / LOOKUP_CELLS;
}

export function addLookup(
  { topicIds, cells }: OffsetLookups,
  { topicId, partition, timestamp, leaderEpoch }: Omit<OffsetCall, keyof SharedFields>,
): void {
  if (topicIds.length === 0 || topicIds[topicIds.length - 1] !== topicId) topicIds.push(topicId);
  cells.push(topicIds.length - 1, partition, timestamp, leaderEpoch);
}

export function lookupAt({ options, topicIds, cells }: OffsetLookups, row: number): OffsetCall {
  const at = row * LOOKUP_CELLS;
  return {
    topicId: topicIds[cells[at] as number] as Uuid,
    partition: cells[at + 1] as number,
    timestamp: cells[at + 2] as number,
    leaderEpoch: cells[at + 3] as number,
    replicaId: options.replicaId,
    isReadCommitted: options.isReadCommitted,
    version: options.version,
    timeoutMs: options.timeoutMs,
  };
}

/** Has a row for each lookup, which `setFound` must fill. */
export function newFound(lookups: OffsetLookups): FoundOffsets {
  const cells = new Array<number>(lookupCount(lookups) * FOUND_CELLS).fill(-1);
  return { cells, errors: new Map() };
}

export function setFound(
  { cells, errors }: FoundOffsets,
  row: number,
  outcome: CallOutcome<OffsetAtTime>,
): void {
  if ("refused" in outcome) return void errors.set(row, outcome);
  const at = row * FOUND_CELLS;
  cells[at] = outcome.timestamp;
  cells[at + 1] = outcome.offset;
  cells[at + 2] = outcome.leaderEpoch;
}

export function foundAt({ cells, errors }: FoundOffsets, row: number): CallOutcome<OffsetAtTime> {
  const error = errors.size > 0 ? errors.get(row) : undefined;
  if (error !== undefined) return error;
  const at = row * FOUND_CELLS;
  return {
    timestamp: cells[at] as number,
    offset: cells[at + 1] as number,
    leaderEpoch: cells[at + 2] as number,
  };
}
