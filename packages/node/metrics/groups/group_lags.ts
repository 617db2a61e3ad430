// Computes the lag of the groups that this broker coordinates. The age of a group's next record is
// read from the log if possible, and estimated from earlier end offsets otherwise.
//
// A broker can have a million committed offsets, so they stay in typed arrays, visited in slices.

import { type Clock, keyOf, type TopicPartition } from "@odradek/base";
import { type Steps, sortSteps, WorkMeter } from "@odradek/base/steps";
import type { GroupFigures, ToldReactor } from "@odradek/broker";
import {
  lagAt,
  type LogRange,
  offsetsBehind,
  type PartitionLag,
  withRecordAges,
} from "@odradek/operations/groups/lag";
import {
  type Position,
  RecordTimeCache,
  type RecordTimes,
} from "@odradek/operations/groups/record_times";
import { inSlices } from "../in_slices.ts";
import { EndHistory } from "./end_history.ts";

/** The groups of one reactor, with two more columns for each committed offset. */
export interface LagTable extends GroupFigures {
  /** As in kafka_exporter, trailing transaction markers count. NaN if the end offset is unknown. */
  readonly lags: Float64Array;
  /** The age of the next record; an estimate if the record was not read. */
  readonly agesMs: Float64Array;
}

/** By `keyOf`. */
export type LogRanges = ReadonlyMap<string, LogRange>;

export interface GroupLagsOptions {
  readonly reactors: readonly Pick<ToldReactor, "groupFigures">[];
  /** Finds the offsets of distinct partitions, and omits those that are unavailable. */
  readonly logRanges: (partitions: readonly TopicPartition[]) => Promise<LogRanges>;
  /** Reads the timestamps of records, the first positions first. */
  readonly recordTimes: (positions: readonly Position[]) => Promise<RecordTimes>;
  readonly clock: Clock;
}

/** The records that one measurement reads for their timestamps. */
export const RECORD_READS_MAX = 10_000;

/** Rows of a table that belong to one group and have a lag. */
interface LaggingGroup {
  readonly table: LagTable;
  readonly rows: Int32Array;
}

export class GroupLags {
  readonly #options: GroupLagsOptions;
  readonly #history = new EndHistory();
  readonly #times = new RecordTimeCache();

  constructor(options: GroupLagsOptions) {
    this.#options = options;
  }

  /** Calls must not overlap. */
  async measure(): Promise<LagTable[]> {
    const { reactors, logRanges, clock } = this.#options;
    const figures = await Promise.all(reactors.map((reactor) => reactor.groupFigures()));
    const partitions = await inSlices(clock, distinctPartitions(figures));
    const ranges = partitions.length === 0 ? new Map() : await logRanges(partitions);
    await inSlices(clock, this.#history.add(ranges, clock.monotonic()));
    const tables: LagTable[] = [];
    for (const one of figures) tables.push(await inSlices(clock, this.#estimate(one, ranges)));
    await this.#readAges(await inSlices(clock, worstOffsets(tables)), ranges);
    return tables;
  }

  *#estimate(figures: GroupFigures, ranges: LogRanges): Steps<LagTable> {
    const { length } = figures.offsets;
    const [lags, agesMs] = [new Float64Array(length), new Float64Array(length)];
    const nowMs = this.#options.clock.monotonic();
    const meter = new WorkMeter();
    for (let row = 0; row < length; row++) {
      const position = positionAt(figures, row);
      const key = keyOf(position);
      // A client can commit -1, which means that it has no position.
      const range = position.offset < 0 ? undefined : ranges.get(key);
      const lag = range ? Math.max(0, offsetsBehind(position.offset, range)) : Number.NaN;
      lags[row] = lag;
      if (lag > 0) agesMs[row] = this.#history.ageOf(key, position.offset, nowMs);
      if (meter.isDue()) yield;
    }
    return { ...figures, lags, agesMs };
  }

  /** Replaces the estimated ages of these rows where the record can be read. */
  async #readAges(groups: readonly LaggingGroup[], ranges: LogRanges): Promise<void> {
    const { recordTimes, clock } = this.#options;
    const estimates = groups.map(({ table, rows }) =>
      Array.from(rows, (row): PartitionLag => {
        return { ...lagAt(positionAt(table, row), ranges), lagMs: table.agesMs[row] as number };
      }),
    );
    const read = (positions: readonly Position[]) => this.#times.lookUp(positions, recordTimes);
    const aged = await withRecordAges(estimates, read, clock);
    for (const [group, { table, rows }] of groups.entries()) {
      for (const [i, row] of rows.entries()) table.agesMs[row] = aged[group]?.[i]?.lagMs ?? 0;
    }
  }
}

/** The stored start offset of a share group trails, so its finished records count as read. */
function positionAt(figures: GroupFigures, row: number): Position {
  return {
    topic: figures.topics[figures.ofTopics[row] as number] as string,
    partition: figures.partitions[row] as number,
    offset: (figures.offsets[row] as number) + (figures.doneCounts[row] as number),
  };
}

function* distinctPartitions(all: readonly GroupFigures[]): Steps<TopicPartition[]> {
  const seen = new Map<string, Set<number>>();
  const distinct: TopicPartition[] = [];
  const meter = new WorkMeter();
  for (const figures of all) {
    for (let row = 0; row < figures.offsets.length; row++) {
      const { topic, partition } = positionAt(figures, row);
      const partitions = seen.get(topic) ?? new Set();
      if (!partitions.has(partition)) {
        seen.set(topic, partitions.add(partition));
        distinct.push({ topic, partition });
      }
      if (meter.isDue()) yield;
    }
  }
  return distinct;
}

/** At most `RECORD_READS_MAX` rows. If more have a lag, each group gets its oldest ones. */
function* worstOffsets(tables: readonly LagTable[]): Steps<LaggingGroup[]> {
  const groups: LaggingGroup[] = [];
  for (const table of tables) yield* addLaggingGroups(table, groups);
  if (groups.reduce((sum, { rows }) => sum + rows.length, 0) <= RECORD_READS_MAX) return groups;
  const worst: LaggingGroup[] = [];
  let left = RECORD_READS_MAX;
  // Small groups come first, and leave the rest of their share to the larger ones.
  const bySize = yield* sortSteps(groups, (a, b) => a.rows.length - b.rows.length);
  for (const { table, rows } of bySize.slice(0, RECORD_READS_MAX)) {
    const { agesMs, lags } = table;
    const sorted = yield* sortSteps(
      Array.from(rows),
      (a, b) => (agesMs[b] ?? 0) - (agesMs[a] ?? 0) || (lags[b] ?? 0) - (lags[a] ?? 0),
    );
    const share = Math.max(1, Math.floor(left / (groups.length - worst.length)));
    worst.push({ table, rows: Int32Array.from(sorted.slice(0, share)) });
    left -= Math.min(share, rows.length);
    yield;
  }
  return worst;
}

function* addLaggingGroups(table: LagTable, groups: LaggingGroup[]): Steps {
  const { lags, ofGroups } = table;
  const rows = new Int32Array(lags.length);
  const meter = new WorkMeter();
  for (let row = 0, from = 0, end = 0; row < lags.length; row++) {
    if ((lags[row] as number) > 0) rows[end++] = row;
    if (ofGroups[row + 1] !== ofGroups[row] && end > from) {
      groups.push({ table, rows: rows.subarray(from, end) });
      from = end;
    }
    if (meter.isDue()) yield;
  }
}
