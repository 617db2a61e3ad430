// The work that transactions cause outside of their coordinator.

import type { EnlistedPartitions } from "./commands.ts";

/** Writes the end of a transaction to all partitions that are in it. */
export interface WriteMarkers {
  readonly type: "writeMarkers";
  readonly transactionalId: string;
  readonly producerId: number;
  /** The producer's epoch that the markers carry. */
  readonly epoch: number;
  readonly isCommit: boolean;
  /** Whether each transaction of the producer raises its epoch (KIP-890). */
  readonly raisesEpoch: boolean;
  /** The time of the decision. It is in the coordinator's log, so a successor sends the same. */
  readonly timestamp: number;
  readonly partitions: readonly EnlistedPartitions[];
}
