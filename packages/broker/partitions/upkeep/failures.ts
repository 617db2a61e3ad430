// Decides what a fault means for the partitions of a reactor. A failed disk takes its log directory
// offline, with all replicas in it. Any other fault concerns one replica, which
// `offline/offline_replicas.ts` takes out of the ISR and retries.

import { type Clock, Fault } from "@odradek/base";
import { DamagedSegmentFault } from "@odradek/log";
import { isOffline, type LogDirectory, takeOffline } from "../../directories/log_directories.ts";
import type { Replica } from "../../replica/replica.ts";
import type { OfflineReplicas } from "../offline/offline_replicas.ts";

export interface FailuresOptions {
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  /** Returns the partitions in a log directory. */
  readonly partitionsIn: (directory: LogDirectory) => Iterable<Replica>;
  readonly offline: OfflineReplicas;
  /** Called for each fetch that has met a damaged batch. */
  readonly damaged: ((partition: Replica, fault: DamagedSegmentFault) => void) | undefined;
}

/**
 * The work that has failed. A compaction that fails leaves the replica usable. A coordinator cannot
 * serve from a log that it cannot load, whatever the fault.
 */
export type FailedWork = "request" | "maintenance" | "coordinator";

/** Faults that may pass are logged at most this often, for each directory. */
const QUIET_MS = 60_000;

export class Failures {
  readonly #options: FailuresOptions;
  /** When a kind of fault was last logged for a directory, in monotonic ms. */
  readonly #loggedMs = new Map<string, number>();

  constructor(options: FailuresOptions) {
    this.#options = options;
  }

  /** Handles a fault of work on a partition. */
  met(partition: Replica, fault: Fault, work: FailedWork): void {
    const { directory, log } = partition;
    const { offline } = this.#options;
    if (fault.kind === "disk") this.takeOffline(directory, fault);
    else if (log.failure !== undefined) this.check(partition);
    else if (fault instanceof DamagedSegmentFault) this.#options.damaged?.(partition, fault);
    else if (work === "coordinator") offline.writeFailed(partition, fault.message);
    else if (fault.kind === "disk full" || fault.kind === "process") {
      this.#log(directory, fault);
      if (work === "request") offline.writeFailed(partition, fault.message);
    }
  }

  /** Handles a log that has failed in the background, and a directory that another thread lost. */
  check(partition: Replica): void {
    const { directory } = partition;
    const { failure } = partition.log;
    if (failure instanceof Fault && failure.kind === "disk") this.takeOffline(directory, failure);
    if (isOffline(directory)) {
      if (!partition.isGone) partition.leave();
    } else if (failure !== undefined) this.#options.offline.logFailed(partition, failure);
  }

  #log({ id }: LogDirectory, fault: Fault): void {
    const { clock, warn } = this.#options;
    const kind = `${id} ${fault.kind}`;
    const loggedMs = this.#loggedMs.get(kind) ?? Number.NEGATIVE_INFINITY;
    if (clock.monotonic() - loggedMs < QUIET_MS) return;
    this.#loggedMs.set(kind, clock.monotonic());
    warn(fault.message, fault);
  }

  takeOffline(directory: LogDirectory, cause: Fault): void {
    if (isOffline(directory)) return;
    const { partitionsIn, warn } = this.#options;
    // First, because the node exits as soon as its last directory is offline.
    const message = `Log directory "${directory.path}" is offline until the next start`;
    warn(`${message}: ${cause.message}`, cause);
    takeOffline(directory);
    for (const partition of [...partitionsIn(directory)]) partition.leave();
  }
}
