// Latency percentiles in constant memory, so that a measurement can be of any length.

/** In milliseconds. */
export interface Percentiles {
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly max: number;
}

const LOWEST_MS = 0.001;
/** Each bucket is 1 % wider than the one before. */
const LOG_GROWTH = Math.log(1.01);
/** Covers more than a day. */
const BUCKETS = 2600;

export class Histogram {
  readonly #counts = new Float64Array(BUCKETS);
  #total = 0;
  #max = 0;

  add(ms: number): void {
    const exact = Math.log(Math.max(ms, LOWEST_MS) / LOWEST_MS) / LOG_GROWTH;
    const bucket = Math.min(BUCKETS - 1, Math.ceil(exact));
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    this.#total++;
    this.#max = Math.max(this.#max, ms);
  }

  /** Each percentile is at most 1 % too high. Null if there are no samples. */
  get percentiles(): Percentiles | null {
    if (this.#total === 0) return null;
    return { p50: this.#at(0.5), p99: this.#at(0.99), p999: this.#at(0.999), max: this.#max };
  }

  #at(quantile: number): number {
    let remaining = Math.ceil(quantile * this.#total);
    const bucket = this.#counts.findIndex((count) => {
      remaining -= count;
      return remaining <= 0;
    });
    return Math.min(this.#max, LOWEST_MS * Math.exp(bucket * LOG_GROWTH));
  }
}
