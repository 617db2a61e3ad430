// Failures are exceptions within this package, and values where they cross to a reactor.

import { Bug, type Clock, reason } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import type { StorageFailure, FailureKind, StorageOutcome } from "./contract.ts";

export class StorageError extends Error {
  override readonly name = "StorageError";
  readonly kind: FailureKind;
  /** As `StorageFailure.leaderEpoch`. */
  readonly leaderEpoch: number | undefined;

  constructor(kind: FailureKind, message: string, leaderEpoch?: number) {
    super(message);
    this.kind = kind;
    this.leaderEpoch = leaderEpoch;
  }
}

export function hasKind(error: unknown, ...kinds: FailureKind[]): error is StorageError {
  return error instanceof StorageError && kinds.includes(error.kind);
}

export function corruptObject(key: string, problem: string): StorageError {
  return new StorageError("corrupt", `Cannot use object "${key}": ${problem}`);
}

export function missingObject(key: string): StorageError {
  return new StorageError("missing", `Object "${key}" does not exist`);
}

/** Ends a read whose partition was dropped from the cache, which it would otherwise fill again. */
export function droppedObject(key: string): StorageError {
  return new StorageError("deleted", `The replica was deleted during the download of "${key}"`);
}

export function truncatedObject(key: string, sizeBytes: number): StorageError {
  return corruptObject(key, `it is shorter than ${sizeBytes} bytes`);
}

/** A `Bug` also becomes an uncaught exception, which restarts the storage thread. */
export function failureOf(error: unknown): StorageFailure {
  if (error instanceof StorageError) {
    return { ok: false, kind: error.kind, message: error.message, leaderEpoch: error.leaderEpoch };
  }
  if (error instanceof Bug) void Promise.reject(error);
  return { ok: false, kind: "unavailable", message: reason(error) };
}

export interface Deadline<Value> {
  readonly clock: Clock;
  readonly waitMs: number;
  /** Receives a value that arrives after the deadline. */
  readonly discard?: ((value: Value) => void) | undefined;
}

/** Stops waiting at a deadline. The operation continues. */
export function withDeadline<Value>(
  operation: Promise<StorageOutcome<Value>>,
  { clock, waitMs, discard }: Deadline<Value>,
): Promise<StorageOutcome<Value>> {
  const orElse = (): StorageOutcome<Value> => {
    void operation.then((outcome) => outcome.ok && discard?.(outcome.value));
    const message = `Tiered storage has not responded within ${waitMs} ms`;
    return { ok: false, kind: "timeout", message };
  };
  return withTimeout(operation, { clock, timeoutMs: waitMs, orElse });
}
