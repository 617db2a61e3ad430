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
    await Promise.all(this.#known.map((known) => this.#ask(known, timeoutMs)));
    return new Figures(this.#known.flatMap(({ rows, last }) =>
      last === undefined ? [] : [{ rows, last }]
    ));
  }

  async #ask(known: Known, timeoutMs: number): Promise<void> {
    // A reactor that is stopping does not answer.
    const answer = known.reactor.figures(known.mark).catch(() => undefined);
    const told = await withTimeout(answer, { clock: this.#clock, timeoutMs });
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
    const own = partitions.get(topicId) ?? [];
    own[numbers[row] ?? 0] = row;
    partitions.set(topicId, own);
  }
  return { partitions, topics: new Map(topics.map((topicId, row) => [topicId, row])) };
}

/** The figures of all partitions of this broker. */
export class Figures {
  readonly #reactors: readonly { readonly rows: Rows; readonly last: ReactorFigures }[];

  constructor(reactors: readonly { readonly rows: Rows; readonly last: ReactorFigures }[]) {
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
    let sum = 0;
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
    return Math.max(0, ...this.#reactors.map(({ last: { totals } }) => totals[name]));
  }

  #sum(of: (reactor: ReactorFigures) => number): number {
    return this.#reactors.reduce((sum, { last }) => sum + of(last), 0);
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
