// Exponential backoff and jitter. Callers do the waiting, on their own clock.

import type { Random } from "../random.ts";

/** Keeps the factor finite: an initial delay of 0 times Infinity would be NaN. */
const DOUBLINGS_MAX = 64;

/** The delay after `retries` earlier retries: `initial` at first, then doubling up to `max`. */
export function exponentialBackoff(retries: number, initial: number, max: number): number {
  return Math.min(max, initial * 2 ** Math.min(retries, DOUBLINGS_MAX));
}

/** Varies a delay by ±20 %, as Kafka does, so that clients do not retry together (KIP-580). */
export function withJitter(delayMs: number, random: Random): number {
  return delayMs * (0.8 + random.below(401) / 1000);
}
