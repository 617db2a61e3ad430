// Remembers earlier end offsets of partitions, to estimate the age of a record without reading it.
// With a sample every ten seconds it keeps all of the last ten minutes, and fewer older ones.

import { forEachInSteps, type Steps } from "@odradek/base/steps";

/** The samples of one partition, oldest first. */
interface Samples {
  /** Monotonic. */
  timesMs: number[];
  endOffsets: number[];
}

const PARTITION_SAMPLES = { min: 6, max: 90 };
/** The samples of all partitions together. With many partitions, estimates are coarser. */
const SAMPLES_MAX = 1_000_000;

export class EndHistory {
  #samples = new Map<string, Samples>();

  /** Adds the current end offsets, and forgets other partitions. `atMs` is monotonic. */
  *add(ends: ReadonlyMap<string, { readonly end: number }>, atMs: number): Steps {
    const { min, max } = PARTITION_SAMPLES;
    const countMax = Math.min(max, Math.max(min, Math.floor(SAMPLES_MAX / ends.size)));
    const next = new Map<string, Samples>();
    yield* forEachInSteps(ends, ([key, { end: endOffset }]) => {
      const samples = this.#samples.get(key) ?? { timesMs: [], endOffsets: [] };
      next.set(key, samples);
      const { timesMs, endOffsets } = samples;
      // While an end offset stays the same, its first and last times are enough.
      if (endOffsets.at(-1) === endOffset && endOffsets.at(-2) === endOffset) timesMs.pop();
      else endOffsets.push(endOffset);
      timesMs.push(atMs);
      if (timesMs.length > countMax) thin(samples, Math.floor((countMax * 2) / 3));
    });
    this.#samples = next;
  }

  /** The age of the record at an offset, in ms; a lower limit if it is older than the history. */
  ageOf(key: string, offset: number, nowMs: number): number {
    const { timesMs = [], endOffsets = [] } = this.#samples.get(key) ?? {};
    const after = endOffsets.findIndex((endOffset) => endOffset > offset);
    if (after < 0) return 0;
    const [afterMs, afterEnd] = [timesMs[after] as number, endOffsets[after] as number];
    if (after === 0) return nowMs - afterMs;
    const [beforeMs, beforeEnd] = [timesMs[after - 1] as number, endOffsets[after - 1] as number];
    // This assumes a steady rate between two samples.
    const part = (offset - beforeEnd) / (afterEnd - beforeEnd);
    return nowMs - (beforeMs + Math.max(0, part) * (afterMs - beforeMs));
  }
}

/** Drops every second sample, except for the most recent ones. */
function thin(samples: Samples, recentCount: number): void {
  const old = samples.timesMs.length - recentCount;
  const isKept = (_: number, i: number): boolean => i >= old || i % 2 === 0;
  samples.timesMs = samples.timesMs.filter(isKept);
  samples.endOffsets = samples.endOffsets.filter(isKept);
}
