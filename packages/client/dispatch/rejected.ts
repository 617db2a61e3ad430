// Distinguishes a permanent failure of a handler from one that another attempt may fix.

import { Fault } from "@odradek/base";
import { isPromise } from "../serdes/is_promise.ts";

/** Also matches another copy of this package, but no application's class of the same name. */
const BRAND = Symbol.for("odradek.Rejected");

/**
 * Thrown by a handler for a record that can never be processed. The record is not retried: it goes
 * to `deadLetters`. Without that option a queue rejects it, and a consumer's `run` throws.
 */
export class Rejected extends Error {
  override readonly name = "Rejected";

  static {
    Object.defineProperty(Rejected.prototype, BRAND, { value: true });
  }
}

/** Makes an error of another class as final as `Rejected`. */
export function asRejected(error: Error): Error {
  return Object.defineProperty(error, BRAND, { value: true });
}

export function isRejected(error: unknown): boolean {
  return typeof error === "object" && error !== null && BRAND in error;
}

export interface RetryPolicy {
  readonly shouldRetry: (error: unknown) => boolean;
  /** Fails the run with an error of `shouldRetry` itself. */
  readonly failed: (error: unknown) => void;
}

/** Whether a handler's error allows another attempt. */
export function allowsRetry(error: unknown, { shouldRetry, failed }: RetryPolicy): boolean {
  if (isRejected(error)) return false;
  try {
    const result = shouldRetry(error);
    if (!isPromise<unknown>(result)) return result;
    // The error below replaces any rejection.
    result.then(undefined, () => undefined);
    const message = "retry.shouldRetry returned a promise: expected true or false";
    throw new Fault("configuration", message);
  } catch (failure) {
    failed(failure);
    return true;
  }
}
