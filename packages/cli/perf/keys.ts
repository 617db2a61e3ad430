// The keys that `perf produce` sends.

import { seededRandom } from "@odradek/base/random";
import { Failure } from "../failure.ts";
import { randomSeed } from "./payload.ts";

export const KEY_DISTRIBUTIONS = ["none", "range", "random"] as const;

export interface KeyFlags {
  readonly keyDistribution: (typeof KEY_DISTRIBUTIONS)[number];
  readonly recordKeyRange?: number;
  readonly randomSeed?: number;
}

/** Returns the key of the n-th record: a decimal number below --record-key-range, or null. */
export function keysOf(flags: KeyFlags): (index: number) => string | null {
  const { keyDistribution, recordKeyRange: range } = flags;
  if (keyDistribution === "none") {
    if (range === undefined) return () => null;
    throw new Failure("--record-key-range needs --key-distribution range or random");
  }
  if (range === undefined || range <= 0) {
    throw new Failure(`--key-distribution ${keyDistribution} needs a --record-key-range above 0`);
  }
  if (keyDistribution === "range") return (index) => String(index % range);
  // The payloads use the seed itself; with the same sequence each key would have one payload.
  const random = seededRandom((flags.randomSeed ?? randomSeed()) + 1);
  return () => String(random.below(range));
}
