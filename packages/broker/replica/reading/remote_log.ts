// The reads of records that are only in tiered storage. `features/tiering/` implements them.

import type { ReadRequest, TimestampedOffset } from "@odradek/log";
import type { BatchBuffer } from "@odradek/log/reading/batch_buffer";
import type { Refusal } from "@odradek/protocol/refusal";
import type { RemoteSlice } from "@odradek/tiered/contract";
import type { Replica } from "../replica.ts";
import type { TimestampQuery } from "./offsets.ts";

/** The progress of one share group in a partition. */
export interface GroupProgress {
  /** The group has finished all records below it. */
  readonly startOffset: number;
}

/** Short runs of remote batches in memory, for share groups. */
export interface RemoteWindows {
  find(replica: Replica, offset: number): BatchBuffer | undefined;
  /**
   * Loads the window at a remote offset. After a failure it resolves when a retry is due, with the
   * error if an object is lost or corrupt.
   */
  load(replica: Replica, offset: number, group: GroupProgress): Promise<Refusal | undefined>;
}

export interface RemoteReads {
  readonly windows: RemoteWindows;
  /** Reads for the broker itself, without read-ahead or quota. Rejects with Refusal. */
  lookUp(replica: Replica, request: ReadRequest): Promise<RemoteSlice>;
  /**
   * Searches at least the records below the local start offset. A largest timestamp below
   * `timestampMin` is not looked up. Rejects with Refusal.
   */
  search(
    replica: Replica,
    query: TimestampQuery,
    timestampMin: number,
  ): Promise<TimestampedOffset | undefined>;
  /** Interpolates a record's timestamp within its segment, if the manifest is in memory. */
  estimateTimestamp(replica: Replica, offset: number): Promise<number | undefined>;
  close(): void;
}
