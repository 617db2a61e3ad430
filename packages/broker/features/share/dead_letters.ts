// The interface through which a share partition writes records to its group's dead-letter topic
// (KIP-1191).

import type { SharePartitionRef } from "../../coordinators/share_state.ts";

/** Consecutive offsets in the state Archiving. Each becomes one record. */
export interface DeadLetterRange extends SharePartitionRef {
  readonly firstOffset: number;
  /** Inclusive. */
  readonly lastOffset: number;
  readonly deliveryCount: number;
  /** Selects the text of the header `__dlq.errors.message`. */
  readonly cause: "rejected" | "deliveryLimit";
}

export interface DeadLetterQueue {
  /**
   * Writes the dead letters of a range. The writer reads the group's configuration and the source
   * records itself, and batches the ranges of a share partition.
   *
   * Resolves with true when the range may become Archived: its dead letters are committed, or the
   * group no longer has a dead-letter topic. A failure is logged, counted and retried without a
   * limit. Resolves with false once `signal` aborts, which the caller does when it drops the share
   * partition; the next leader then resumes the range. Never rejects.
   */
  write(range: DeadLetterRange, signal: AbortSignal): Promise<boolean>;
  /** Logs a dead-letter topic that the group cannot use, before a record depends on it. */
  checkTopic(groupId: string): void;
}
