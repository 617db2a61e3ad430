// What the files in this folder need from their reactor, and how they treat failures.

import { type Clock, Fault, type NodeId, type PartitionRef } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { Logger } from "@odradek/network";
import type {
  StorageFailure,
  FailureKind,
  StorageOutcome,
  TieredStorage,
} from "@odradek/tiered/contract";
import type { BrokerLinks } from "../../cluster/broker_links.ts";
import type { LogDirectory } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";

export interface TieringContext {
  readonly nodeId: NodeId;
  readonly brokerEpoch: () => number;
  readonly config: () => ResolvedConfig;
  readonly directories: readonly LogDirectory[];
  readonly storage: TieredStorage;
  readonly links: BrokerLinks;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether the start has found that a replica may lack records that it had. */
  readonly isIncomplete: (replica: PartitionRef) => boolean;
  /** Reports a fault of the local disk. */
  readonly failed: (partition: Replica, fault: Fault) => void;
  /** Has the scrubber verify and repair a log. */
  readonly damaged: (partition: Replica) => void;
}

/** The timeout of a query of the store or of another broker. */
export const QUERY_WAIT_MS = 30_000;
const BACKOFF_MS_MIN = 100;
const BACKOFF_MS_MAX = 5000;

export function backoffMs(failures: number): number {
  return exponentialBackoff(failures, BACKOFF_MS_MIN, BACKOFF_MS_MAX);
}

/** A failed call of the storage thread. It says nothing about the local disk. */
export class StoreFault extends Fault {
  readonly failure: FailureKind;

  constructor({ kind, message }: StorageFailure) {
    super("network", message);
    this.failure = kind;
  }
}

/** Throws the signal's reason if the caller has been stopped meanwhile, or else StoreFault. */
export function resultOf<T>(outcome: StorageOutcome<T>, signal: AbortSignal): T {
  signal.throwIfAborted();
  if (!outcome.ok) throw new StoreFault(outcome);
  return outcome.value;
}
