// Keeps the last hour of a broker's throughput and latency in a ring. It reads the request counters
// in shared memory, so sampling wakes no reactor.

import { countOf, quantileMs, type RequestCounts, sumOf } from "@odradek/network";
import type { RequestCounters } from "@odradek/network/counters/request_counters";
import { Fetch } from "@odradek/protocol/messages/fetch";
import {
  HISTORY_SAMPLES_MAX,
  HISTORY_STEP_MS,
  type HistorySample,
} from "@odradek/protocol/messages/odradek/history_report";
import { Produce } from "@odradek/protocol/messages/produce";
import { ShareFetch } from "@odradek/protocol/messages/share_fetch";

const WIDTH: HistorySample["length"] = 6;

type Threads = readonly { readonly requests: Pick<RequestCounters, "of"> }[];

interface Totals {
  readonly timeMs: number;
  readonly monotonicMs: number;
  readonly produce: RequestCounts | undefined;
  readonly bytesOut: number;
}

export class RequestHistory {
  readonly #threads: Threads;
  readonly #ring = new Float64Array(HISTORY_SAMPLES_MAX * WIDTH);
  #count = 0;
  #last: Totals | undefined;

  constructor(threads: Threads) {
    this.#threads = threads;
  }

  /** Takes a sample if a step has ended since the last one. `nowMs`: the wall clock. */
  tick(nowMs: number, monotonicMs: number = nowMs): void {
    const before = this.#last;
    if (before !== undefined && stepOf(before.timeMs) === stepOf(nowMs)) return;
    const now = (this.#last = this.#totals(nowMs, monotonicMs));
    // The wall clock can go back.
    if (before === undefined || nowMs < before.timeMs) return;
    const perSecond = 1000 / (monotonicMs - before.monotonicMs);
    const durations =
      now.produce?.buckets.map((count, i) => count - (before.produce?.buckets[i] ?? 0)) ?? [];
    const sample: HistorySample = [
      stepOf(nowMs) * HISTORY_STEP_MS,
      Math.round(((now.produce?.bytesIn ?? 0) - (before.produce?.bytesIn ?? 0)) * perSecond),
      Math.round((now.bytesOut - before.bytesOut) * perSecond),
      rounded(countOf(durations) * perSecond),
      rounded(quantileMs(durations, 0.5)),
      rounded(quantileMs(durations, 0.99)),
    ];
    this.#ring.set(sample, (this.#count++ % HISTORY_SAMPLES_MAX) * WIDTH);
  }

  /** The oldest first. */
  samples(): number[][] {
    const length = Math.min(this.#count, HISTORY_SAMPLES_MAX);
    return Array.from({ length }, (_, i) => {
      const at = ((this.#count - length + i) % HISTORY_SAMPLES_MAX) * WIDTH;
      return [...this.#ring.subarray(at, at + WIDTH)];
    });
  }

  #totals(timeMs: number, monotonicMs: number): Totals {
    const sum = (...keys: readonly number[]): RequestCounts | undefined =>
      sumOf(this.#threads.flatMap(({ requests }) => keys.map((key) => requests.of(key))));
    const bytesOut = sum(Fetch.key, ShareFetch.key)?.bytesOut ?? 0;
    return { timeMs, monotonicMs, produce: sum(Produce.key), bytesOut };
  }
}

function stepOf(timeMs: number): number {
  return Math.floor(timeMs / HISTORY_STEP_MS);
}

function rounded(value: number): number {
  return Math.round(value * 1000) / 1000;
}
