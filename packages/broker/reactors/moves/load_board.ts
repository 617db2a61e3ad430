// The recent load of each reactor, in shared memory, so that reactor 0 can read it without waking
// the others.

import type { Clock } from "@odradek/base";
import type { ThreadTimes } from "@odradek/native/process/thread_times";

/** Averages over the last interval. */
export interface ReactorLoad {
  /**
   * The utilization of the event loop, or `syncs` if that is higher. It includes time blocked on a
   * disk, but not long waits for a core: more threads would not help against those.
   */
  readonly busy: number;
  /** The thread's CPU time, as a share of one core. */
  readonly cpu: number;
  /** The syncs in progress or queued, as a share of those that a reactor may run at once. */
  readonly syncs: number;
  /** Responses per second. */
  readonly requests: number;
  /** Calls to other reactors per second. */
  readonly crossings: number;
}

/** Totals since the thread started; `syncs` is in ms. */
export type LoadTotals = ThreadTimes & Omit<ReactorLoad, "busy">;

const FIELDS = ["busy", "cpu", "syncs", "requests", "crossings"] as const;
/** A row ends with the monotonic time at which it was written. */
const ROW_CELLS = FIELDS.length + 1;
/** A reactor that has not written its row for so long is stalled. */
const STALE_MS = 3000;
/** A saturated thread may wait for a core for this share of its time, even if cores are idle. */
const STARVED_USUALLY = 0.2;

export function loadMemory(reactors: number): SharedArrayBuffer {
  return new SharedArrayBuffer(reactors * ROW_CELLS * Float64Array.BYTES_PER_ELEMENT);
}

export class LoadBoard {
  readonly #cells: Float64Array;
  readonly #clock: Clock;
  #last: { readonly totals: LoadTotals; readonly atMs: number } | undefined;

  constructor(memory: SharedArrayBuffer, clock: Clock) {
    this.#cells = new Float64Array(memory);
    this.#clock = clock;
  }

  /** Publishes the load of this thread's reactor since the previous call. */
  publish(reactor: number, totals: LoadTotals): void {
    const last = this.#last;
    const atMs = this.#clock.monotonic();
    this.#last = { totals, atMs };
    if (last === undefined || atMs <= last.atMs) return;
    const rate = (name: keyof LoadTotals): number =>
      (totals[name] - last.totals[name]) / (atMs - last.atMs);
    const active = rate("active") - Math.max(0, rate("starved") - STARVED_USUALLY);
    const load: ReactorLoad = {
      busy: Math.max(active, rate("cpu"), rate("syncs")),
      cpu: rate("cpu"),
      syncs: rate("syncs"),
      requests: 1000 * rate("requests"),
      crossings: 1000 * rate("crossings"),
    };
    this.#cells.set(
      [...FIELDS.map((name) => load[name]), this.#clock.monotonic()],
      reactor * ROW_CELLS,
    );
  }

  /**
   * Returns the load of each reactor; undefined if one of them is stalled, or is among the first
   * `initialCount` and has not started. A later one is idle until it starts.
   */
  read(initialCount = Number.POSITIVE_INFINITY): readonly ReactorLoad[] | undefined {
    const loads: ReactorLoad[] = [];
    for (let at = 0; at < this.#cells.length; at += ROW_CELLS) {
      const row = this.#cells.subarray(at, at + ROW_CELLS);
      const [busy = 0, cpu = 0, syncs = 0, requests = 0, crossings = 0, writtenMs = 0] = row;
      const isStale = this.#clock.monotonic() - writtenMs > STALE_MS;
      if (writtenMs === 0 ? loads.length < initialCount : isStale) return undefined;
      loads.push({ busy, cpu, syncs, requests, crossings });
    }
    return loads;
  }
}
