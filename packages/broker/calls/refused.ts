// Errors of calls on partitions as plain values, so that they can cross threads and stand in lists
// of answers. `refusedBy` turns exceptions into them.

import { Fault, type FaultKind, type Lease } from "@odradek/base";
import { type ErrorName, errors } from "@odradek/protocol/errors";
import { Refusal } from "@odradek/protocol/refusal";

export interface Refused {
  readonly refused: ErrorName;
  readonly detail?: string | undefined;
  /** The records of a produced batch that are invalid. */
  readonly records?: readonly RefusedRecord[];
  /** For errors of Produce, and for OFFSET_MOVED_TO_TIERED_STORAGE. */
  readonly logStartOffset?: number;
  /** For OFFSET_MOVED_TO_TIERED_STORAGE. */
  readonly highWatermark?: number;
}

export interface RefusedRecord {
  /** The record's place in the batch. */
  readonly index: number;
  readonly message: string;
}

/** A batch is refused because of some of its records. */
export class RecordsRefusal extends Refusal {
  readonly records: readonly RefusedRecord[];

  constructor(error: ErrorName, detail: string, records: readonly RefusedRecord[]) {
    super(error, detail);
    this.records = records;
  }
}

/** What a call on a partition gets: its answer, or the error that refuses it. */
export type CallOutcome<T> = T | Refused;

export function isRefused<T extends object>(outcome: CallOutcome<T>): outcome is Refused {
  return (outcome as Partial<Refused>).refused !== undefined;
}

/** Throws Refusal if the call was rejected. */
export function accepted<Value extends object>(outcome: CallOutcome<Value>): Value {
  if (isRefused(outcome)) throw new Refusal(outcome.refused, outcome.detail);
  return outcome;
}

/** As `isRefused`. Fetch has a copy of its own, so that V8 sees only a few shapes in it. */
export function isReadRefused<T extends { readonly sizeBytes: number }>(
  outcome: CallOutcome<T>,
): outcome is Refused {
  return (outcome as Partial<Refused>).refused !== undefined;
}

/**
 * A partition can be truncated while a fetch waits for the reads of other partitions. Its bytes
 * are then gone, and the client must find the new leader.
 */
export function unlessRevoked<T extends { readonly lease: Lease | undefined }>(
  outcome: CallOutcome<T>,
): CallOutcome<T> {
  const { lease } = outcome as Partial<T>;
  if (lease?.isRevoked !== true) return outcome;
  lease.release();
  return { refused: "NOT_LEADER_OR_FOLLOWER", detail: "The log was truncated during the read" };
}

export function codeOf({ refused }: Refused): number {
  return errors[refused].code;
}

/** Returns the error code for an exception. Throws bugs again, because they end the process. */
export function refusedBy(error: unknown): Refused {
  if (error instanceof RecordsRefusal) {
    return { refused: error.error, detail: error.detail, records: error.records };
  }
  if (error instanceof Refusal) return { refused: error.error, detail: error.detail };
  if (error instanceof Fault) {
    return { refused: FAULTS[error.kind] ?? "UNKNOWN_SERVER_ERROR", detail: error.message };
  }
  throw error;
}

const FAULTS: { readonly [Kind in FaultKind]?: ErrorName } = {
  "disk": "KAFKA_STORAGE_ERROR",
  "disk full": "KAFKA_STORAGE_ERROR",
  "process": "KAFKA_STORAGE_ERROR",
  "corrupt": "CORRUPT_MESSAGE",
};

/** Returns the result of `action`, or the error that it was refused with. */
export function attempt<T extends object>(action: () => T): CallOutcome<T> {
  try {
    return action();
  } catch (error) {
    return refusedBy(error);
  }
}

/** As `attempt`. */
export async function attemptAsync<T extends object>(
  action: () => Promise<T>,
): Promise<CallOutcome<T>> {
  try {
    return await action();
  } catch (error) {
    return refusedBy(error);
  }
}

/** Returns the result of a single call, or throws its Refusal. */
export function onlyOutcome<T extends object>([outcome]: readonly CallOutcome<T>[]): T {
  if (outcome === undefined) throw new Refusal("UNKNOWN_SERVER_ERROR");
  return accepted(outcome);
}
