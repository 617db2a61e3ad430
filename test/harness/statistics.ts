// Quantiles of measurements.

/** The nearest-rank quantile, with `share` from 0 to 1. It is 0 if there are no values. */
export function quantile(values: ArrayLike<number>, share: number): number {
  const sorted = Float64Array.from(values).sort();
  return sorted[Math.max(0, Math.ceil(sorted.length * share) - 1)] ?? 0;
}

/** NaN if there are no values, so that a missing measurement meets no target. */
export function median(values: ArrayLike<number>): number {
  const sorted = Float64Array.from(values).sort();
  const at = (index: number): number => sorted[index] ?? Number.NaN;
  return (at((sorted.length - 1) >> 1) + at(sorted.length >> 1)) / 2;
}

export function p99(values: ArrayLike<number>): number {
  return quantile(values, 0.99);
}
