// The calls that ShareFetch and ShareAcknowledge make on share partitions. Calls and results are
// plain values, so a call is the same whether this reactor owns the partition
// (`share_partitions.ts`) or another one does (`../../reactors/moves/share_router.ts`).

import type { Lease, PartitionRef } from "@odradek/base";
import { type CallOutcome, isRefused } from "../../../calls/refused.ts";
import type { MaybePromise, Outcomes } from "../../../partitions/service.ts";
import type { AcknowledgementBatch } from "./state/acknowledgement.ts";
import type { AcquiredRange } from "./state/acquisition.ts";
import { sizeOf } from "./state/ranges.ts";

export interface ShareMember {
  readonly groupId: string;
  readonly memberId: string;
}

export interface AcquireOptions extends ShareMember {
  /** Limits all partitions together, which use it up in turn. 0: only report `availableBytes`. */
  readonly recordsMax: number;
  /** Limits each partition. */
  readonly bytesMax: number;
  /**
   * Whether the response has no records yet. Only then may the first batch exceed `bytesMax`, and
   * the call wait for the disk.
   */
  readonly minOneBatch: boolean;
  /** Whether the request has made this call before. It then gets the error of a failed load. */
  readonly isRetry: boolean;
}

/**
 * - "read": the log was read, with or without a result;
 * - "loading": the stored state is being loaded, and that has only just begun;
 * - "blocked": the window or the member's share of it is full, or the load is slow;
 * - "deleted": the next records have left the log, so the start offset has moved.
 */
export type AcquireStatus = "read" | "loading" | "blocked" | "deleted";

export interface Acquisition {
  readonly status: AcquireStatus;
  readonly acquired: readonly AcquiredRange[];
  /** Batches with at least the acquired records. The caller must release it. */
  readonly lease: Lease | undefined;
  /** With `recordsMax` 0: about how many bytes there are to acquire. */
  readonly availableBytes: number;
}

export interface AcknowledgeCall extends PartitionRef {
  readonly batches: readonly AcknowledgementBatch[];
}

export interface LeaveCall extends PartitionRef {
  /** Records that were acquired for a response that cannot be sent. */
  readonly unsent?: readonly AcquiredRange[];
}

export interface LeaveOptions extends ShareMember {
  /** Whether the member's locks are released. Otherwise they last until they expire. */
  readonly releasesLocks: boolean;
  /** Whether the call resolves only when the release is stored. */
  readonly awaitsWrite: boolean;
}

export interface ShareWaitOptions extends ShareMember {
  /** The wait ends when the partitions together have so many bytes to acquire. */
  readonly bytesMin: number;
  /** The `availableBytes` that each partition had before. */
  readonly bytesFound: readonly number[];
  /** Limits each partition. */
  readonly bytesMax: number;
  /** Whether the wait ends instead when the partitions are loaded. */
  readonly isUntilLoaded: boolean;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export type Acknowledged = Record<never, never>;

/** What the leader has in memory. A share partition that is not loaded has no locks. */
export interface ShareLocks {
  readonly acquiredRecords: number;
  /** The lowest offset that is neither acquired nor finished; -1: not loaded. */
  readonly firstWaitingOffset: number;
}

/** A list of calls gets one result for each, in order. */
export interface ShareService {
  acquire(
    calls: readonly PartitionRef[],
    options: AcquireOptions,
  ): MaybePromise<Outcomes<Acquisition>>;
  /** Resolves when the share coordinator has committed the acknowledgements. */
  acknowledge(
    calls: readonly AcknowledgeCall[],
    member: ShareMember,
  ): MaybePromise<Outcomes<Acknowledged>>;
  /** Removes the partitions from a member's session. */
  leave(calls: readonly LeaveCall[], options: LeaveOptions): MaybePromise<Outcomes<Acknowledged>>;
  locks(
    calls: readonly PartitionRef[],
    group: Pick<ShareMember, "groupId">,
  ): MaybePromise<Outcomes<ShareLocks>>;
  /** Resolves when `acquire` would return records or an error, or the time is up. */
  waitForRecords(calls: readonly PartitionRef[], options: ShareWaitOptions): Promise<void>;
}

/** The result of a call that acquires nothing. */
export function nothingAcquired(status: AcquireStatus, availableBytes = 0): Acquisition {
  return { status, acquired: [], lease: undefined, availableBytes };
}

/** What is left of the options after one partition's result; undefined if no record is. */
export function optionsAfter(
  options: AcquireOptions,
  outcome: CallOutcome<Acquisition>,
): AcquireOptions | undefined {
  if (isRefused(outcome) || outcome.acquired.length === 0) return options;
  const recordsMax = outcome.acquired.reduce((left, one) => left - sizeOf(one), options.recordsMax);
  return recordsMax > 0 ? { ...options, recordsMax, minOneBatch: false } : undefined;
}
