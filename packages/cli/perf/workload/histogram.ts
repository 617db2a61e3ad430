// Latency percentiles in constant memory, so that a measurement can be of any length.

import { createHistogram } from "node:perf_hooks";

/** In milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

export class Histogram {
  readonly #micros = createHistogram();

  add(ms: number): void {
    this.#micros.record(Math.max(1, Math.round(ms * 1000)));
  }

  /** Accurate to 0.1 % or 1 µs. Null if there are no samples. */
  get percentiles(): Percentiles | null {
    const { count } = this.#micros;
    // Node.js rounds a rank to the nearest one, which would hide an outlier among few samples.
    const at = (quantile: number): number =>
      this.#micros.percentile((100 * Math.ceil(quantile * count)) / count) / 1000;
    return count === 0 ? null : { p50: at(0.5), p99: at(0.99), p999: at(0.999), max: at(1) };
  }
}
