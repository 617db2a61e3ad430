// Steps of the wall clock, and the age of a timestamp in spite of them. Whatever deletes state by
// its age uses `ageOf`, so that a wrong clock deletes nothing that the elapsed time would keep.
//
// The steps divide the life of the process into periods, in each of which the wall clock ran
// evenly. A timestamp that the clock showed in a period ages from that moment on. A node stores the
// history (`node/clock_history.ts`), but takes a forward step while it is down for downtime.

/** A past stretch of time without a step. */
export interface ClockPeriod {
  /** The wall clock's readings at its start, and at the last check before the step. */
  readonly firstMs: number;
  readonly lastMs: number;
  /** The sum of all steps since its end; positive if they went forward. */
  readonly shiftMs: number;
}

/** Oldest first; empty unless the clock has stepped. It can be cloned to another thread. */
export type ClockHistory = readonly ClockPeriod[];

/** A reading of the wall clock, with what is needed to compute ages. */
export interface WallTime {
  /** Wall clock, ms since 1970. */
  readonly now: number;
  /** Absent: no step is known. */
  readonly clockHistory?: ClockHistory | undefined;
}

/** The part of the port `Clock` that ages need. */
interface SteppingClock {
  now(): number;
  history?(): ClockHistory | undefined;
}

export function wallTime(clock: SteppingClock): WallTime {
  // In this order, a forward step between the two calls makes ages smaller.
  return { now: clock.now(), clockHistory: clock.history?.() };
}

/** A timestamp this far ahead of a clock can be a client's reading of the same moment. */
const CLIENT_AHEAD_MS_MAX = 3_600_000;

/** The ms since `timestamp`; negative for the future. In doubt, it is the smaller age. */
export function ageOf(timestamp: number, { now, clockHistory }: WallTime): number {
  const wallAgeMs = now - timestamp;
  const last = clockHistory?.at(-1);
  if (clockHistory === undefined || last === undefined) return wallAgeMs;
  const isCurrent = timestamp >= last.lastMs + last.shiftMs && wallAgeMs >= -CLIENT_AHEAD_MS_MAX;
  if (isCurrent) return wallAgeMs;
  let ageMs = wallAgeMs;
  // The time since a correction, unless an earlier period already had the timestamp in its past.
  let correctedMs = Number.POSITIVE_INFINITY;
  for (let i = clockHistory.length - 1; i >= 0; i--) {
    const { firstMs, lastMs, shiftMs } = clockHistory[i] as ClockPeriod;
    // The age if the clock had not stepped after this period.
    const steadyAgeMs = wallAgeMs - shiftMs;
    if (timestamp >= firstMs && timestamp <= lastMs + CLIENT_AHEAD_MS_MAX) return steadyAgeMs;
    // If that clock would still be far from the timestamp, the step has corrected it.
    const wasBehind = steadyAgeMs < -CLIENT_AHEAD_MS_MAX;
    correctedMs = wasBehind ? Math.min(correctedMs, now - shiftMs - lastMs) : Infinity;
    if (!wasBehind) ageMs = Math.min(ageMs, steadyAgeMs);
  }
  return Math.min(ageMs, correctedMs);
}

/** A smaller difference between the two clocks is drift. */
const STEP_MS_MIN = 1000;
const PERIODS_MAX = 64;

export interface ClockWatchState {
  /** The wall clock's reading at the start of the current period. */
  readonly firstMs: number;
  readonly history: ClockHistory;
  /** The readings of the two clocks at the last check. */
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** Detects steps by comparing the two clocks. A step is dated at the `check` before it. */
export class ClockWatch {
  /** A thread that starts later continues with the state of an earlier one. */
  state: ClockWatchState;
  /** The number of steps that this watch has detected. */
  stepCount = 0;
  /** Called with the size of each step; negative if it went back. */
  stepped: ((ms: number) => void) | undefined;
  readonly #clock: { now(): number; monotonic(): number };

  constructor(clock: { now(): number; monotonic(): number }) {
    this.#clock = clock;
    const firstMs = clock.now();
    this.state = { firstMs, history: [], wallMs: firstMs, monotonicMs: clock.monotonic() };
  }

  /** Continues the history of an earlier process. A clock that is now behind it has stepped. */
  resume({ firstMs, history, wallMs }: Omit<ClockWatchState, "monotonicMs">): void {
    const downMs = Math.max(0, this.#clock.now() - wallMs);
    // The downtime may include the correction of a step back, which must not count twice.
    const periods = history.map(({ shiftMs, ...period }) => ({
      ...period,
      shiftMs: shiftMs < 0 ? Math.min(0, shiftMs + downMs) : shiftMs,
    }));
    const monotonicMs = this.#clock.monotonic();
    this.state = { firstMs, history: periods, wallMs: wallMs + downMs, monotonicMs };
    this.check();
  }

  check(): ClockHistory {
    const { firstMs, history, wallMs: lastMs, monotonicMs: checkedMs } = this.state;
    const beforeMs = this.#clock.monotonic();
    const wallMs = this.#clock.now();
    const monotonicMs = this.#clock.monotonic();
    // A pause of the thread between the readings would look like a step.
    if (monotonicMs - beforeMs >= STEP_MS_MIN / 2) return this.check();
    const stepMs = Math.round(wallMs - lastMs - (monotonicMs - checkedMs));
    if (Math.abs(stepMs) < STEP_MS_MIN) {
      this.state = { firstMs, history, wallMs, monotonicMs };
      return history;
    }
    const periods = [...history, { firstMs, lastMs, shiftMs: 0 }].map((period) => ({
      ...period,
      shiftMs: period.shiftMs + stepMs,
    }));
    this.state = { firstMs: lastMs + stepMs, history: limited(periods), wallMs, monotonicMs };
    this.stepCount++;
    this.stepped?.(stepMs);
    return this.state.history;
  }
}

/** Forgets the smallest step between two past periods, if there are too many. */
function limited(periods: ClockHistory): ClockHistory {
  if (periods.length <= PERIODS_MAX) return periods;
  const steps = periods
    .slice(1)
    .map(({ shiftMs }, i) => Math.abs((periods[i] as ClockPeriod).shiftMs - shiftMs));
  const at = steps.indexOf(Math.min(...steps));
  const [earlier, later] = periods.slice(at) as [ClockPeriod, ClockPeriod];
  return periods.toSpliced(at, 2, { ...later, firstMs: earlier.firstMs });
}
