// What the rest of the broker sees of a tiered replica. `features/tiering/` implements it, and is
// loaded only on a broker with tiered storage.

import type { PartitionRef } from "@odradek/base";
import type { PartitionLog, ProducerState } from "@odradek/log";
import type { RemotePartition } from "@odradek/tiered/contract";

interface TierableReplica extends PartitionRef {
  readonly topic: string;
  readonly log: PartitionLog;
  readonly leaderEpoch: number;
}

/** Identifies a replica's objects in the store; undefined if its topic is not tiered. */
export function remotePartitionOf(replica: TierableReplica): RemotePartition | undefined {
  const { topic, topicId, partition, log } = replica;
  return log.tier && { topic, topicId, partition, tieringId: log.tier.id };
}

/**
 * The first offset that is not uploaded; undefined until that is confirmed in the current leader
 * epoch. If it is at or below the log start offset, the store has no records.
 */
export function uploadedEndOf({ log: { tier }, leaderEpoch }: TierableReplica): number | undefined {
  return tier?.confirmedEpoch === leaderEpoch ? tier.uploadedEndOffset : undefined;
}

/** It is computed from memory and the local log, so it is current while the store is down. */
export interface TieringStatus {
  readonly logStartOffset: number;
  readonly localStartOffset: number;
  /** The last uploaded offset; -1 if there is none, or it is not confirmed. */
  readonly uploadedOffset: number;
  /** Whether this replica leads and has read the manifest. If not, the remote sizes are 0. */
  readonly isConfirmed: boolean;
  readonly remoteBytes: number;
  readonly remoteSegments: number;
  /** Local bytes that are not known to be uploaded, including the active segment. */
  readonly localOnlyBytes: number;
  /** The part of `localOnlyBytes` in closed segments; 0 while uploads are disabled. */
  readonly lagBytes: number;
  readonly lagSegments: number;
  /** How long the oldest of those segments has been due for upload; 0 if none is. */
  readonly lagMs: number;
  /** Why uploads and deletions have stopped until an operator intervenes. */
  readonly haltReason: string | null;
  /** The last failure, until an attempt succeeds. */
  readonly storeError: string | null;
}

/** It is unknown if no record of the transaction was uploaded. */
export type StoredOutcome = "committed" | "aborted" | "unknown";

export interface ReplicaTiering {
  status(): TieringStatus;
  /** Applies local retention, and starts a leader's work on the store without waiting for it. */
  retain(): Promise<void>;
  /**
   * Raises a leader's log start offset as soon as the store has confirmed it, and wakes the
   * partition's waiters then. Attempts continue until the returned function is called.
   */
  requestStart(offset: number): () => void;
  /** Restarts a follower's log after an uploaded segment. Rejects with Refusal or Fault. */
  rebuild(leaderEpoch: number): Promise<void>;
  /** The store's outcome of a transaction that is open in the log. Rejects with Fault. */
  storedOutcome(producer: ProducerState, signal: AbortSignal): Promise<StoredOutcome>;
}
