// A decision: what a command makes of the newest image, before anybody else has seen it. Pure: the
// same image, command and circumstances give the same records. The controller appends them and
// answers when they are committed.

import type { NodeId, Random, WallTime } from "@odradek/base";
import type { Steps } from "@odradek/base/steps";
import type { ClusterImage } from "@odradek/metadata";
import { Refusal } from "@odradek/protocol/refusal";
import type { MetadataRecordDraft } from "@odradek/protocol/schemas/metadata/mod";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { GuardViolation } from "@odradek/metadata/guards/check";

/**
 * Of one batch, which is in the log as a whole or not at all. More records than that are cut: only
 * those may be so many of which each can stand alone.
 */
export const BATCH_RECORDS_MAX = 10_000;

/** Rejects a request whose records must be atomic, and do not fit into one batch. */
export function checkBatchSize(records: readonly MetadataRecordDraft[]): void {
  if (records.length <= BATCH_RECORDS_MAX) return;
  throw new Refusal("POLICY_VIOLATION", "Unable to perform excessively large batch operation.");
}

export interface MetadataDecision<Reply> {
  readonly records: readonly MetadataRecordDraft[];
  readonly reply: Reply;
  /** The changes that guards rejected, to be logged and counted. A dry run has none. */
  readonly violations?: readonly GuardViolation[];
}

/**
 * A decision whose work grows with the cluster or the request. The controller runs it in slices,
 * between which Raft and heartbeats go on. No other decision does, so the image stays current.
 */
export type SlicedDecision<Reply> = Steps<MetadataDecision<Reply>>;

export type Decided<Reply> = MetadataDecision<Reply> | SlicedDecision<Reply>;

export type Decide<Reply> = (next: ClusterImage, given: Circumstances) => Decided<Reply>;

export function* inSteps<Reply>(decided: Decided<Reply>): SlicedDecision<Reply> {
  return "records" in decided ? decided : yield* decided;
}

/** What a decision may look at beside the image. */
export interface Circumstances extends WallTime {
  readonly random: Random;
  /** Of the controller's own node. */
  readonly config: ResolvedConfig;
  readonly clusterId: string;
  /** The image also lists controllers that were removed from the quorum. */
  readonly isVoter: (id: NodeId) => boolean;
  /** Of the first record of this decision. */
  readonly nextOffset: number;
}
