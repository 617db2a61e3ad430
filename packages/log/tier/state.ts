// What a log knows of its records in tiered storage. The tiers overlap:
//
//   log start          local start       uploaded end       log end
//       |------------------|------------------|-----------------|
//       |<------------- in the store -------->|
//                          |<--------- in local segments ------>|

import type { RetentionLimits } from "../retention.ts";

/** In all limits, -1 means none. */
export interface TierConfig {
  /** Changes whenever tiering is enabled, so that earlier uploads never count. */
  readonly tieringId: string;
  /** Limits both tiers together. Undefined: everything is kept. */
  readonly retention: RetentionLimits | undefined;
  readonly localRetentionMs: number;
  readonly localRetentionBytes: number;
  /** A closed segment is uploaded once it has reached either lag. */
  readonly copyLagMs: number;
  readonly copyLagBytes: number;
  readonly isCopyDisabled: boolean;
}

/** It can be cloned. Only `startOffset` and `isAttached` survive a restart. */
export interface TierState {
  /** As `TierConfig.tieringId`. */
  readonly id: string;
  /** The log start offset. */
  startOffset: number;
  /** Whether the store is known to reach the local start offset, so that a gap means a loss. */
  isAttached: boolean;
  /** Records below it are uploaded or deleted. */
  uploadedEndOffset: number;
  /** The last offset that a leader has seen in the store. It may have expired. */
  lastTieredOffset?: number | undefined;
  /** The leader epoch in which `uploadedEndOffset` was confirmed. Only then may it be relied on. */
  confirmedEpoch?: number | undefined;
  /** Wall clock time since which an upload has been due without interruption. */
  dueSinceMs?: number | undefined;
  /** The base offset of the active segment when the log was opened. Earlier ones may be overdue. */
  openedOffset?: number | undefined;
}
