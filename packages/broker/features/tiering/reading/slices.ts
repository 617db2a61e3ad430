// The call by which every reader gets records from the storage thread, and its errors.

import type { Clock } from "@odradek/base";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Refusal } from "@odradek/protocol/refusal";
import type {
  StorageFailure,
  StorageOutcome,
  RemoteReadRequest,
  RemoteSlice,
  TieredStorage,
} from "@odradek/tiered/contract";
import type { RecordMemory } from "../../../partitions/serving/record_memory.ts";

export interface RemoteReadContext {
  readonly storage: TieredStorage;
  readonly clock: Clock;
  readonly config: () => ResolvedConfig;
  /** Absent: fetches get copies of records without a limit. */
  readonly memory?: RecordMemory | undefined;
}

/** A slice without batches has reached `upTo`, unless the first batch did not fit. */
export async function readSlice(
  storage: TieredStorage,
  request: RemoteReadRequest,
): Promise<StorageOutcome<RemoteSlice>> {
  for (let { offset } = request; ;) {
    const outcome = await storage.read({ ...request, offset });
    if (!outcome.ok) return outcome;
    const { lease, nextOffset } = outcome.value;
    if (lease !== undefined || nextOffset <= offset || nextOffset >= request.upTo) return outcome;
    // A gap has reached the end of the cached manifest.
    offset = nextOffset;
  }
}

/**
 * The error for a failure that a retry cannot fix. A corrupt object has the error of a corrupt
 * local segment, and a lost one has Kafka's.
 */
export function damageOf({ kind, message }: StorageFailure): Refusal | undefined {
  if (kind === "corrupt") return new Refusal("CORRUPT_MESSAGE", message);
  return kind === "missing" ? new Refusal("UNKNOWN_SERVER_ERROR", message) : undefined;
}

/** Never a Fault, which would take the local replica offline. Clients retry REQUEST_TIMED_OUT. */
export function refusalOf(failure: StorageFailure): Refusal {
  const error = failure.kind === "invalid record" ? "INVALID_RECORD" : "REQUEST_TIMED_OUT";
  return damageOf(failure) ?? new Refusal(error, failure.message);
}
