// How long to wait before the next try: doubles with each failure, and differs by chance, so that
// many clients do not come back at the same moment.

import type { Random } from "@odradek/base";
import { exponentialBackoff, withJitter } from "@odradek/base/async/backoff";
import { BrokerRefused } from "../refused.ts";

/** Exponential backoff: doubles with each failure up to the maximum, with ±20 % jitter. */
export interface BackoffOptions {
  /** The delay after the first failure. */
  readonly initialMs?: number;
  /** The longest delay. */
  readonly maxMs?: number;
}

/** The effective values of `BackoffOptions`. */
export type Backoff = Required<BackoffOptions>;

/** The markers that end a transaction take a few milliseconds, and the next one waits for them. */
const AFTER_TRANSACTION: Backoff = { initialMs: 20, maxMs: 1000 };

/** The pauses after an error: shorter than usual where the obstacle passes soon. */
export function backoffAfter(error: unknown, usual: Backoff): Backoff {
  const isBusy = error instanceof BrokerRefused && error.error === "CONCURRENT_TRANSACTIONS";
  return isBusy && AFTER_TRANSACTION.initialMs < usual.initialMs ? AFTER_TRANSACTION : usual;
}

/** The delay after `failures` consecutive failures, counted from 1. */
export function backoffMs(failures: number, backoff: Backoff, random: Random): number {
  return withJitter(exponentialBackoff(failures - 1, backoff.initialMs, backoff.maxMs), random);
}
