// Lets a serde distinguish an unavailable dependency from a record that is invalid.

import { Fault } from "@odradek/base";
import { RecordError } from "../record_error.ts";

interface SerdeError {
  readonly name?: string;
  readonly retriable?: unknown;
}

const INVALID_RECORD_ERRORS: ReadonlySet<string> = new Set(["InvalidRecord", "SchemaMismatch"]);
/** A chain of causes can be cyclic. */
const CAUSES_MAX = 8;

/**
 * Thrown by a serde when the record may be valid but cannot be converted now, for example because
 * a schema registry is down. The record is retried, and never skipped or dead-lettered. Any other
 * error with the property `retriable: true` has the same effect.
 */
export class RetriableSerdeError extends Error {
  override readonly name = "RetriableSerdeError";
}

/** Whether deserialization failed because the serde threw RetriableSerdeError. */
export function isRetriableSerdeFailure(error: unknown): boolean {
  return error instanceof RecordError && isRetriableSerdeError(error.cause);
}

/** The name also matches if the serde uses another copy of this package. */
export function isRetriableSerdeError(error: unknown): boolean {
  const { name, retriable } = (error ?? {}) as SerdeError;
  return (
    error instanceof RetriableSerdeError || name === "RetriableSerdeError" || retriable === true
  );
}

/**
 * Whether an asynchronous serde has found the record itself invalid. Any other error may come from
 * the network, because a third-party serde does not mark its errors.
 */
export function isInvalidRecordFailure(error: unknown): boolean {
  if (!(error instanceof RecordError)) return false;
  const { name = "", retriable } = (error.cause ?? {}) as SerdeError;
  return retriable === false || INVALID_RECORD_ERRORS.has(name);
}

/** The serde's error, if a handler has failed because the serde of a `send` is unavailable. */
export function unavailableSerdeOf(error: unknown): unknown {
  let next = error;
  for (let depth = 0; next instanceof Error && depth < CAUSES_MAX; depth++) {
    if (next instanceof Fault && isRetriableSerdeError(next.cause)) return next.cause;
    next = next.cause;
  }
  return undefined;
}
