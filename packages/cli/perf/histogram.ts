// Latency percentiles in constant memory, so that a measurement can be of any length.

import { createHistogram } from "node:perf_hooks";

/** In milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

/** Values are in milliseconds, and are 0 without samples. */
export class Histogram {
  count = 0;
  max = 0;
  readonly #micros = createHistogram();
  #sum = 0;

  add(ms: number): void {
    this.#micros.record(Math.max(1, Math.round(ms * 1000)));
    this.count++;
    this.#sum += ms;
    this.max = Math.max(this.max, ms);
  }

  get average(): number {
    return this.count === 0 ? 0 : this.#sum / this.count;
  }

  /** `fraction` is above 0 and at most 1. The result is accurate to 0.1 % or 1 µs. */
  quantile(fraction: number): number {
    const { count, max } = this;
    if (count === 0) return 0;
    // Node.js rounds a rank to the nearest one, which would hide an outlier among few samples.
    const micros = this.#micros.percentile((100 * Math.ceil(fraction * count)) / count);
    return Math.min(max, micros / 1000);
  }

  /** Null if there are no samples. */
  get percentiles(): Percentiles | null {
    if (this.count === 0) return null;
    const { max } = this;
    return { p50: this.quantile(0.5), p99: this.quantile(0.99), p999: this.quantile(0.999), max };
  }
}
