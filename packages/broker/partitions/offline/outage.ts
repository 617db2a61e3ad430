// The state of a replica that cannot be used, and the pure rules that decide when it leaves the ISR
// and when it returns. `offline_replicas.ts` applies the rules at intervals.
//
// | phase      | the replica                                    | next phase                      |
// |------------|------------------------------------------------|---------------------------------|
// | unwritable | is open and fetches, but its writes fail       | restored, when the failures end |
// | failed     | has a log that rejects all writes              | closed, when a reopen is due    |
// | leaving    | waits until the controller has removed it      | held; closed after a timeout    |
// | held       | belongs to the caller of `takeOffline`         | closed, by `reopen`             |
// | closed     | has no open log; opening it is retried         | restored, when the log is open  |
// | restored   | works, but the metadata may still call it lost | none                            |

import type { NodeId, PartitionRef } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import type { PartitionImage } from "@odradek/metadata";
import type { LogDirectory } from "../../directories/log_directories.ts";

export type OutagePhase = "unwritable" | "failed" | "leaving" | "held" | "closed" | "restored";

/** A replica that need not be open. */
export interface ReplicaLocation extends PartitionRef {
  readonly topic: string;
  readonly directory: LogDirectory;
}

/** All times are monotonic milliseconds. */
export interface Outage {
  replica: ReplicaLocation;
  phase: OutagePhase;
  reason: string;
  firstFailureMs: number;
  lastFailureMs: number;
  /** The end offset at the last failed write. A different one proves a successful write. */
  endOffset: number;
  /** When the replica was last reported to the controller as lost; undefined if it is not lost. */
  withdrawnMs: number | undefined;
  reopenAttempts: number;
  reopenDueMs: number;
  /** Work on the replica's files, for which a deletion and a shutdown wait. Never rejects. */
  work: Promise<void> | undefined;
}

export interface ReplicaStatus {
  readonly nodeId: NodeId;
  readonly image: PartitionImage;
  readonly nowMs: number;
  /** Whether the replica's volume is known to reject its records. */
  readonly isFull: boolean;
}

/** Shorter failures cause no leader election. */
const HANDOVER_MS = 2000;
/** A replica returns after this time without a failure. Followers retry about once a second. */
const RETURN_MS = 5000;
/** An isolated failure is forgotten after this time. */
const FORGET_MS = 60_000;
const REOPEN_BACKOFF_MS_MIN = 1000;
const REOPEN_BACKOFF_MS_MAX = 30_000;

export function newOutage(replica: ReplicaLocation, phase: OutagePhase, nowMs: number): Outage {
  const { topic, topicId, partition, directory } = replica;
  return {
    replica: { topic, topicId, partition, directory },
    phase,
    reason: "",
    firstFailureMs: nowMs,
    lastFailureMs: nowMs,
    endOffset: -1,
    withdrawnMs: undefined,
    reopenAttempts: 0,
    reopenDueMs: nowMs + REOPEN_BACKOFF_MS_MIN,
    work: undefined,
  };
}

export function reopenBackoffMs(attempts: number): number {
  return exponentialBackoff(attempts, REOPEN_BACKOFF_MS_MIN, REOPEN_BACKOFF_MS_MAX);
}

/** Whether the replica has to be reported as lost now, so that it leaves the ISR. */
export function mustWithdraw(outage: Outage, status: ReplicaStatus): boolean {
  const { phase, firstFailureMs, lastFailureMs, withdrawnMs } = outage;
  const { nodeId, image, nowMs, isFull } = status;
  if (!image.isr.includes(nodeId) || image.isr.length < 2 || image.leader < 0) return false;
  const isCertain = phase !== "unwritable";
  // Kafka's leader and controller add a lost replica to the ISR again as soon as it has caught up.
  if (withdrawnMs !== undefined) {
    return (isCertain ? nowMs : lastFailureMs) - withdrawnMs >= HANDOVER_MS;
  }
  if (phase === "failed") return true;
  return (isCertain || isFull ? nowMs : lastFailureMs) - firstFailureMs >= HANDOVER_MS;
}

/** Whether a replica whose writes have failed can be used again. */
export function hasRecovered(outage: Outage, status: ReplicaStatus, endOffset: number): boolean {
  const { image, nowMs, isFull } = status;
  const quietMs = nowMs - outage.lastFailureMs;
  if (outage.withdrawnMs === undefined) {
    return quietMs >= (endOffset === outage.endOffset ? FORGET_MS : HANDOVER_MS);
  }
  // A leader that serves only reads and deletions is better than no leader.
  return image.leader < 0 || (!isFull && quietMs >= RETURN_MS);
}
