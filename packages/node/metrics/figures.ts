// Collects the figures that reactors report of their partitions, for one scrape of the metrics.

import type { Clock, Uuid } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import {
  type FigureName,
  FIGURES,
  type ReactorFigures,
  TRAFFIC,
  type ToldReactor,
  type TrafficName,
} from "@odradek/broker";

type Totals = ReactorFigures["totals"];
/** The rows of partitions and topics in the figures of one reactor. */
interface Rows {
  /** Row numbers of partitions, by topic id and partition. */
  readonly partitions: ReadonlyMap<Uuid, readonly number[]>;
  /** Row numbers of traffic, by topic id. */
  readonly topics: ReadonlyMap<Uuid, number>;
}

const NO_ROWS: Rows = { partitions: new Map(), topics: new Map() };

/** Time for a reactor's answer. If it is late, its last figures are used. */
const MS_MAX = 200;
/** The time for a reactor that has no earlier figures. */
const FIRST_MS_MAX = 2000;
const WIDTH = FIGURES.length;

interface Known {
  readonly reactor: ToldReactor;
  mark: number;
  rows: Rows;
  last: ReactorFigures | undefined;
}

export class FigureReader {
  readonly #reactors: readonly ToldReactor[];
  readonly #known: Known[] = [];
  readonly #clock: Clock;

  /** `reactors` may grow. */
  constructor(reactors: readonly ToldReactor[], clock: Clock) {
    this.#reactors = reactors;
    this.#clock = clock;
  }

  async read(timeoutMs = MS_MAX): Promise<Figures> {
    for (const reactor of this.#reactors.slice(this.#known.length)) {
      this.#known.push({ reactor, mark: -1, rows: NO_ROWS, last: undefined });
    }
    await Promise.all(this.#known.map((known) => {
      const ms = known.last === undefined ? Math.max(timeoutMs, FIRST_MS_MAX) : timeoutMs;
      return withTimeout(this.#ask(known), { clock: this.#clock, timeoutMs: ms });
    }));
    const reported = this.#known.flatMap(({ rows, last }) => (last ? [{ rows, last }] : []));
    return new Figures(reported, reported.length === this.#known.length);
  }

  /** A late response serves the next scrape. */
  async #ask(known: Known): Promise<void> {
    // A reactor that is stopping does not answer.
    const told = await known.reactor.figures(known.mark).catch(() => undefined);
    if (told === undefined) return;
    if (told.partitions !== undefined) known.rows = rowsOf(told.partitions);
    else if (told.mark !== known.mark) return;
    known.mark = told.mark;
    known.last = told;
  }
}

function rowsOf({ topicIds, numbers, topics }: NonNullable<ReactorFigures["partitions"]>): Rows {
  const partitions = new Map<Uuid, number[]>();
  for (const [row, topicId] of topicIds.entries()) {
    partitions.getOrInsert(topicId, [])[numbers[row] ?? 0] = row;
  }
  return { partitions, topics: new Map(topics.map((topicId, row) => [topicId, row])) };
}

/** The figures of all partitions of this broker. */
export class Figures {
  /** False until every reactor has reported. Sums and maxima are then NaN. */
  readonly isComplete: boolean;
  readonly #reactors: readonly { readonly rows: Rows; readonly last: ReactorFigures }[];

  constructor(
    reactors: readonly { readonly rows: Rows; readonly last: ReactorFigures }[],
    isComplete = true,
  ) {
    this.isComplete = isComplete;
    this.#reactors = reactors;
  }

  /** The figures of a partition; undefined: no reactor has reported any. */
  of(topicId: Uuid, partition: number): PartitionFigures | undefined {
    for (const { rows, last: { cells } } of this.#reactors) {
      const row = rows.partitions.get(topicId)?.[partition];
      if (row !== undefined) return new PartitionFigures(cells, row * WIDTH);
    }
    return undefined;
  }

  /** The traffic of a topic's partitions on this broker. */
  traffic(topicId: Uuid, name: TrafficName): number {
    const place = TRAFFIC.indexOf(name);
    let sum = this.#zero;
    for (const { rows, last } of this.#reactors) {
      const row = rows.topics.get(topicId);
      if (row !== undefined) sum += last.traffic[row * TRAFFIC.length + place] ?? 0;
    }
    return sum;
  }

  /** The traffic of all partitions that are or were on this broker. */
  trafficOfAll(name: TrafficName): number {
    const place = TRAFFIC.indexOf(name);
    return this.#sum(({ gone, traffic }) => {
      let sum = gone[place] ?? 0;
      for (let at = place; at < traffic.length; at += TRAFFIC.length) sum += traffic[at] ?? 0;
      return sum;
    });
  }

  total(name: keyof Totals): number {
    return this.#sum(({ totals }) => totals[name]);
  }

  /** As `total`, of the reactor that has most. */
  most(name: keyof Totals): number {
    return Math.max(this.#zero, ...this.#reactors.map(({ last: { totals } }) => totals[name]));
  }

  #sum(of: (reactor: ReactorFigures) => number): number {
    return this.#reactors.reduce((sum, { last }) => sum + of(last), this.#zero);
  }

  get #zero(): number {
    return this.isComplete ? 0 : Number.NaN;
  }
}

/** An object, since it is faster than a map for the many thousand lookups of a scrape. */
const PLACES = Object.fromEntries(FIGURES.map((name, i) => [name, i])) as Record<
  FigureName,
  number
>;

export class PartitionFigures {
  readonly #cells: Float64Array;
  readonly #from: number;

  constructor(cells: Float64Array, from: number) {
    this.#cells = cells;
    this.#from = from;
  }

  get(name: FigureName): number {
    return this.#cells[this.#from + PLACES[name]] ?? 0;
  }
}
