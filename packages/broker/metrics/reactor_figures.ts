// What a reactor tells of its partitions when somebody asks for metrics: a row of plain numbers for
// each, a slice of them at a time, so that nobody who is served waits for it.

import type { Clock, Uuid } from "@odradek/base";
import type { TransactionCounts } from "../coordinators/transaction_counts.ts";
import type { GuardTotals } from "../identity/replica_guard.ts";
import type { ShareTotals } from "../features/share/partitions/share_partitions.ts";
import type { CompactionTotals } from "../partitions/upkeep/compactor.ts";
import type { ScrubTotals } from "../features/scrubbing/scrubber.ts";
import type { ShareSessionTotals } from "../features/share/share_sessions.ts";
import type { ShareStateCounts } from "../features/share/counts.ts";
import type { Replica } from "../replica/replica.ts";
import { Backlogs } from "./backlogs.ts";
import type { BalancerTotals } from "./balancer_totals.ts";
import type { GroupCount, GroupFigures } from "./group_figures.ts";
import type { ReactorProbes } from "./probes.ts";
import type { TransactionFigures } from "./transaction_figures.ts";
import { type Traffic, TRAFFIC } from "../replica/traffic.ts";

/** The metrics of each partition, in the order of `ReactorFigures.cells`. */
export const FIGURES = [
  "startOffset",
  "endOffset",
  "highWatermark",
  /** 1 or 0: see `Replica.isHighWatermarkCurrent`. */
  "isCurrent",
  "lastStableOffset",
  "sizeBytes",
  "segments",
  /** The number of idempotent producers that the log knows. */
  "producers",
  /** When the oldest open transaction was last written to, in wall-clock ms; 0 if none is open. */
  "openTransactionMs",
  /** See `Replica.bytesIn`. */
  "bytesIn",
  "bytesOut",
] as const;
export type FigureName = (typeof FIGURES)[number];

/** Figures of a reactor as a whole. */
export interface Totals
  extends PartitionTotals,
    ShareStateCounts,
    ShareSessionTotals,
    TransactionCounts,
    TransactionFigures,
    BalancerTotals {
  /** See `MetadataFeed.errors`. */
  readonly metadataLoadErrors: number;
}

/** Figures of all partitions of a reactor together. */
export interface PartitionTotals extends ScrubTotals, GuardTotals, ShareTotals, CompactionTotals {
  readonly inSyncShrinks: number;
  readonly inSyncExpands: number;
  readonly failedInSyncChanges: number;
  readonly leadershipsBegun: number;
  readonly offlineReplicas: number;
  readonly replicaWithdrawals: number;
  readonly waitingFetches: number;
  readonly waitingProduces: number;
  readonly waitingDeletes: number;
}

export interface ReactorFigures {
  /** A number that changes whenever the set of partitions does. */
  readonly mark: number;
  /** Undefined if the partitions are unchanged since the mark that the caller passed. */
  readonly partitions: PartitionList | undefined;
  /**
   * The `FIGURES` of each partition, consecutively. The memory is reused until the mark changes.
   */
  readonly cells: Float64Array;
  /** The `TRAFFIC` counters of each topic, laid out like `cells`. */
  readonly traffic: Float64Array;
  /** The `TRAFFIC` counters of removed topics, kept so that totals never decrease. */
  readonly gone: readonly number[];
  readonly totals: Totals & Omit<Backlogs, "add">;
}

/** The metrics interface of a reactor on this thread or another. */
export interface ToldReactor extends ReactorProbes {
  /** See `Reactor.figures`. */
  figures(knownMark: number): Promise<ReactorFigures>;
  /** See `Reactor.groupFigures`. */
  groupFigures(): Promise<GroupFigures>;
  groupCounts(): Promise<GroupCount[]>;
}

export interface PartitionList {
  /** Of each partition. */
  readonly topicIds: readonly Uuid[];
  readonly numbers: Int32Array;
  /** Of which there is traffic. */
  readonly topics: readonly Uuid[];
}

export interface FiguresSource {
  /** Grows with each partition that comes or goes. */
  readonly changes: number;
  readonly gone: Traffic;
  all(): Iterable<Replica>;
  traffic(): Iterable<readonly [topicId: Uuid, traffic: Traffic]>;
}

/**
 * Memory that a reactor writes and whoever asks for metrics reads: of many partitions it is large,
 * and would be made anew and copied each time.
 */
export class FigureSheet {
  #mark = -1;
  #rows = rowsOf({ partitions: 0, topics: 0 });

  /** Other partitions have other rows: who still reads those before is not disturbed. */
  rows(mark: number, of: { readonly partitions: number; readonly topics: number }): Rows {
    if (mark !== this.#mark) this.#rows = rowsOf(of);
    this.#mark = mark;
    return this.#rows;
  }
}

type Rows = Pick<ReactorFigures, "cells" | "traffic">;

function rowsOf({ partitions, topics }: Record<"partitions" | "topics", number>): Rows {
  return {
    cells: sharedCells(partitions * FIGURES.length),
    traffic: sharedCells(topics * TRAFFIC.length),
  };
}

function sharedCells(count: number): Float64Array {
  return new Float64Array(new SharedArrayBuffer(count * Float64Array.BYTES_PER_ELEMENT));
}

/** A fraction of a millisecond's work, also for code that has rarely run. */
const SLICE = 100;

/** `knownMark`: of the partitions that whoever asks knows already; -1: of none. */
export async function reactorFigures(
  source: FiguresSource,
  { sheet, knownMark, clock, totals }: {
    readonly sheet: FigureSheet;
    readonly knownMark: number;
    readonly clock: Clock;
    readonly totals: () => Totals;
  },
): Promise<ReactorFigures> {
  const partitions = await allOf(source, clock);
  const mark = source.changes;
  const topics = [...source.traffic()];
  // At the same time: a topic that goes meanwhile would count twice, and a sum shrink afterwards.
  const gone = TRAFFIC.map((name) => source.gone[name]);
  const { cells, traffic } = sheet.rows(mark, {
    partitions: partitions.length,
    topics: topics.length,
  });
  for (const [i, [, counts]] of topics.entries()) {
    traffic.set(TRAFFIC.map((name) => counts[name]), i * TRAFFIC.length);
  }
  const backlogs = new Backlogs();
  for (const [i, partition] of partitions.entries()) {
    if (i % SLICE === SLICE - 1) await new Promise<void>((resolve) => clock.soon(resolve));
    fill(cells, i * FIGURES.length, partition);
    backlogs.add(partition);
  }
  return {
    mark,
    partitions: mark === knownMark ? undefined : listOf(partitions, topics.map(([id]) => id)),
    cells,
    traffic,
    gone,
    totals: { ...totals(), ...backlogs },
  };
}

/** As they are in the end. */
async function allOf(source: FiguresSource, clock: Clock): Promise<readonly Replica[]> {
  const { changes } = source;
  const partitions: Replica[] = [];
  for (const partition of source.all()) {
    if (partitions.push(partition) % SLICE > 0) continue;
    await new Promise<void>((resolve) => clock.soon(resolve));
    if (source.changes !== changes) return [...source.all()];
  }
  return partitions;
}

function listOf(partitions: readonly Replica[], topics: readonly Uuid[]): PartitionList {
  return {
    topicIds: partitions.map(({ topicId }) => topicId),
    numbers: Int32Array.from(partitions, ({ partition }) => partition),
    topics,
  };
}

/** In the order of `FIGURES`. */
function fill(cells: Float64Array, from: number, partition: Replica): void {
  const { log, highWatermark, lastStableOffset } = partition;
  let at = from;
  cells[at++] = log.logStartOffset;
  cells[at++] = log.endOffset;
  cells[at++] = highWatermark;
  cells[at++] = partition.isHighWatermarkCurrent ? 1 : 0;
  cells[at++] = lastStableOffset;
  cells[at++] = log.sizeBytes;
  cells[at++] = log.segments.length;
  cells[at++] = log.producerCount;
  cells[at++] = log.producerCount === 0 ? 0 : (log.producers.openTransactionMs ?? 0);
  cells[at++] = partition.bytesIn;
  cells[at++] = partition.bytesOut;
}
