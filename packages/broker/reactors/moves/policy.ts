// Decides from the load of the reactors where their partitions belong. Pure: `balancer.ts` passes
// one sample per interval and carries out the decisions.
//
// | layout   | user partitions are on                 | changes to                                |
// |----------|----------------------------------------|-------------------------------------------|
// | spread   | their homes, or where a split put them | gathered, after a time of light load      |
// | gathered | reactor 0                              | spread, as soon as reactor 0 is saturated |

import type { ReactorLoad } from "./load_board.ts";

/** Durations, in samples. */
export interface BalancingOptions {
  /** The time between two samples. */
  readonly intervalMs: number;
  /** A reactor is saturated after this many busy samples in a row. */
  readonly saturatedSamples: number;
  /**
   * The same, before the other reactors have started. Their memory is never freed, so a burst
   * of new connections on cold code should not start them.
   */
  readonly startSamples: number;
  /** Light samples in a row before partitions are gathered. Doubles when that was premature. */
  readonly lightSamples: number;
  /** Quiet samples in a row of both reactors before a split is undone. */
  readonly quietSamples: number;
  /** Splits of reactor 0 that find no user partition to move before the coordinators move. */
  readonly emptySplitsMax: number;
  /** The most partitions in one move, which bounds the time for which their writes are held. */
  readonly partitionsPerMove: number;
}

export const BALANCING: BalancingOptions = {
  intervalMs: 500,
  saturatedSamples: 3,
  startSamples: 10,
  lightSamples: 8,
  quietSamples: 60,
  emptySplitsMax: 3,
  partitionsPerMove: 64,
};

/** Moves `share` of a saturated reactor's appends, from 0 to 1, to one with spare capacity. */
export interface Split {
  readonly from: number;
  readonly to: number;
  readonly share: number;
}

/** Thresholds of `ReactorLoad.busy`. */
const SATURATED = 0.9;
const SPARE = 0.5;
const QUIET = 0.3;
/** The load is light if one reactor is expected to need less than this share of a core. */
const LIGHT = 0.7;
/** Below this share of a core, moving partitions would cost more than it saves. */
const IDLE = 0.03;
/** The CPU time that a call to another reactor adds, and the largest share that all such add. */
const CROSSING_MS = 0.3;
const CROSSINGS_SHARE_MAX = 0.5;
/**
 * A split can double the cost of small requests. It pays if requests cost at least this much, or
 * if at least `SPARE_REACTORS_MIN` reactors can take a part.
 */
const LARGE_REQUEST_MS = 0.2;
const SPARE_REACTORS_MIN = 3;
/** Gathering was premature if it lasts less than this many times `lightSamples`. */
const PREMATURE_FACTOR = 5;
const BACKOFF_FACTOR_MAX = 128;
/** Samples after a change in which the load still reflects the old layout or cold code. */
const SETTLING_SAMPLES = 2;

export class BalancingPolicy {
  readonly #options: BalancingOptions;
  /** By reactor: its consecutive samples above `SATURATED`, and below `QUIET`. */
  #saturated: number[] = [];
  #quiet: number[] = [];
  #light = 0;
  #backoffFactor = 1;
  #samplesGathered = 0;
  #isGathered: boolean;
  #saturatedSamples: number;
  #mayMove = false;

  /** `isAlone`: only reactor 0 has started. */
  constructor(options: BalancingOptions, isAlone = false) {
    this.#options = options;
    this.#isGathered = isAlone;
    this.#saturatedSamples = isAlone ? options.startSamples : options.saturatedSamples;
  }

  get isGathered(): boolean {
    return this.#isGathered;
  }

  /** Whether partitions that are not where the layout puts them should move now. */
  get mayMove(): boolean {
    return this.#mayMove;
  }

  /** Whether a reactor has had little to do for a long time. */
  isQuiet(reactor: number): boolean {
    return (this.#quiet[reactor] ?? 0) >= this.#options.quietSamples;
  }

  /** Takes the next sample, which has one entry for each reactor. */
  observe(loads: readonly ReactorLoad[]): Split | undefined {
    const next = (counts: readonly number[], i: number): number => (counts[i] ?? 0) + 1;
    this.#saturated = loads.map(({ busy }, i) => (busy < SATURATED ? 0 : next(this.#saturated, i)));
    this.#quiet = loads.map(({ busy }, i) => (busy >= QUIET ? 0 : next(this.#quiet, i)));
    const expected = gatheredLoad(loads);
    const isLight = expected < LIGHT && loads.every(({ busy }) => busy < SATURATED);
    this.#light = isLight ? this.#light + 1 : 0;
    const hot = this.#saturated.findIndex((count) => count >= this.#saturatedSamples);
    if (this.#isGathered) {
      this.#samplesGathered++;
      if (hot >= 0) this.#spread();
    } else if (this.#light >= this.#options.lightSamples * this.#backoffFactor) {
      this.#isGathered = true;
      this.#samplesGathered = 0;
    } else if (hot >= 0) {
      this.#mayMove = true;
      return this.#split(loads);
    }
    this.#mayMove = !this.#isGathered || (expected >= IDLE && expected < SATURATED);
    return undefined;
  }

  #spread(): void {
    const isPremature = this.#samplesGathered < PREMATURE_FACTOR * this.#options.lightSamples;
    this.#backoffFactor = isPremature ? Math.min(2 * this.#backoffFactor, BACKOFF_FACTOR_MAX) : 1;
    this.#isGathered = false;
    this.#saturatedSamples = this.#options.saturatedSamples;
    this.#saturated.fill(-SETTLING_SAMPLES);
  }

  /** Chooses the reactor that has been saturated longest, so that each gets its turn. */
  #split(loads: readonly ReactorLoad[]): Split | undefined {
    const busy = loads.map((load) => load.busy);
    const from = this.#saturated.indexOf(Math.max(...this.#saturated));
    const [most, least] = [busy[from] as number, Math.min(...busy)];
    const spare = busy.filter((one) => one <= SPARE).length;
    const requestMs = (1000 * sumOf(loads, "cpu")) / Math.max(1, sumOf(loads, "requests"));
    if (spare < (requestMs >= LARGE_REQUEST_MS ? 1 : SPARE_REACTORS_MIN)) return undefined;
    this.#saturated[from] = -SETTLING_SAMPLES;
    return { from, to: busy.indexOf(least), share: (most - least) / (2 * most) };
  }
}

/** Estimates the load of a single reactor that has all partitions and makes no calls to others. */
function gatheredLoad(loads: readonly ReactorLoad[]): number {
  const cpu = sumOf(loads, "cpu");
  const overhead = (sumOf(loads, "crossings") * CROSSING_MS) / 1000;
  return Math.max(cpu - Math.min(overhead, CROSSINGS_SHARE_MAX * cpu), sumOf(loads, "syncs"));
}

function sumOf(loads: readonly ReactorLoad[], name: keyof ReactorLoad): number {
  return loads.reduce((sum, load) => sum + load[name], 0);
}
