// Decides from the comparisons of its logs what only one cluster has of a topic, and whether the
// topic can become a mirror in place. Pure.

import { isCopiedEpoch } from "@odradek/metadata/copies";
import type { SourceTopic } from "@odradek/protocol/messages/odradek/mirrors";
import { SCHEMAS_TOPIC } from "@odradek/protocol/messages/odradek/schema_log";
import type { LogComparison } from "@odradek/protocol/messages/odradek/switches";

export interface RecordSpan {
  readonly partition: number;
  readonly from: number;
  /** Exclusive. */
  readonly to: number;
}

export interface TopicDifference {
  /** Why the topic must be copied again as a whole; undefined if it need not. */
  readonly recopyCause: string | undefined;
  /** The offsets that must be saved first, in order. */
  readonly ranges: readonly RecordSpan[];
  readonly truncations: readonly { readonly partition: number; readonly endOffset: number }[];
  /** The least number of offsets that were deleted here, and never copied. */
  readonly lostOffsets: number;
}

interface Cutover {
  /** The time since the source was promoted. */
  readonly apartMs: number;
  /** The sum of its end offsets then; -1 if unknown. */
  readonly endOffsetSum: number;
  /** Whether the source was compacted then, or at any time since. */
  readonly wasCompacted: boolean;
  /** The lowest of its former values of `delete.retention.ms` since then. */
  readonly deleteRetentionMsMin: number;
  /** Whether it is known to have copied the fenced logs to their ends, which proves them equal. */
  readonly isDrained: boolean;
}

export function offsetCount(ranges: readonly RecordSpan[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from, 0);
}

/** The effects of compaction outlast the policy. */
export function mayBeCompacted(source: SourceTopic, wasCompacted: boolean): boolean {
  return wasCompacted || configOf(source, "cleanup.policy").includes("compact");
}

/** The offsets that the source is not proven to have: before its log start, and diverged ones. */
export function unsharedRanges(log: LogComparison, partition: number): RecordSpan[] {
  const { startOffset, endOffset, sourceStartOffset, divergingOffset, isProven } = log;
  const head = { partition, from: startOffset, to: isProven ? sourceStartOffset : endOffset };
  const tail = { partition, from: isProven ? divergingOffset : endOffset, to: endOffset };
  return [head, tail].filter(({ from, to }) => from < to);
}

export function differenceOf(
  source: SourceTopic,
  logs: readonly LogComparison[],
  cutover: Cutover,
): TopicDifference {
  const { endOffsetSum } = cutover;
  const exceedsCutover = logs.reduce((sum, log) => sum + log.divergingOffset, 0) > endOffsetSum;
  const recopyCause = logs
    .map((log) => historyProblem(log, exceedsCutover) ?? contentProblem(source, log, cutover))
    .find((cause) => cause !== undefined);
  const ranges = logs.flatMap((log, partition) => {
    const tail = {
      partition,
      from: Math.max(log.startOffset, log.divergingOffset),
      to: log.endOffset,
    };
    if (recopyCause === undefined) return tail.from < tail.to ? [tail] : [];
    return unsharedRanges({ ...log, divergingOffset: tail.from }, partition);
  });
  const truncations = logs.flatMap(({ divergingOffset, endOffset }, partition) =>
    recopyCause === undefined && divergingOffset < endOffset
      ? [{ partition, endOffset: divergingOffset }]
      : [],
  );
  return { recopyCause, ranges, truncations, lostOffsets: lostOffsetsOf(logs, endOffsetSum) };
}

/** Epochs show too little once the new primary has deleted the start of its own records. */
function lostOffsetsOf(logs: readonly LogComparison[], endOffsetSum: number): number {
  let [byEpochs, startSum] = [0, 0];
  for (const { startOffset, divergingOffset, leaderEpoch, sourceEpoch } of logs) {
    startSum += startOffset;
    if (sourceEpoch < 0) byEpochs += startOffset;
    if (isCopiedEpoch(leaderEpoch, sourceEpoch)) {
      byEpochs += Math.max(0, startOffset - divergingOffset);
    }
  }
  return Math.max(byEpochs, endOffsetSum < 0 ? 0 : startSum - endOffsetSum);
}

/** `exceedsCutover`: whether the logs seem to share more offsets than were known to be copied. */
function historyProblem(log: LogComparison, exceedsCutover: boolean): string | undefined {
  const { startOffset, endOffset, sourceStartOffset, divergingOffset } = log;
  if (log.sourceEpoch < 0) return "it has more partitions than at the new primary";
  // A replica that is down could not find the offset to which it must truncate.
  if (!log.isShownByEpochs || !isCopiedEpoch(log.leaderEpoch, log.sourceEpoch)) {
    return "the clusters have different histories of it";
  }
  // For an epoch that it has deleted, a leader returns its log start offset.
  const isGuess =
    divergingOffset === sourceStartOffset &&
    startOffset < divergingOffset &&
    (divergingOffset < endOffset || exceedsCutover);
  const hasGap = endOffset > 0 && divergingOffset < sourceStartOffset;
  return isGuess || hasGap ? "the new primary has deleted the records that both had" : undefined;
}

function contentProblem(
  source: SourceTopic,
  log: LogComparison,
  { apartMs, wasCompacted, deleteRetentionMsMin, isDrained }: Cutover,
): string | undefined {
  const { divergingOffset, endOffset, sourceEndOffset, uploadedEndOffset } = log;
  if (uploadedEndOffset > divergingOffset) return "its diverged records are in tiered storage";
  if (source.name === SCHEMAS_TOPIC && divergingOffset < endOffset) {
    return "the registry has loaded its diverged schemas";
  }
  const sharesOffsets = divergingOffset > Math.max(log.startOffset, log.sourceStartOffset);
  const isCompacted = log.isCompacted || mayBeCompacted(source, wasCompacted);
  if (isCompacted && sharesOffsets && !log.isProven && !isDrained) {
    return "compaction has removed the batch that would prove a common history";
  }
  // Each replica compacts by itself, or copies a compacted log, so the leader's log proves nothing.
  const isSplit = log.startOffset < divergingOffset && divergingOffset < endOffset;
  if (isSplit && isCompacted) {
    return "compaction may have removed shared records in favour of diverged ones";
  }
  const deleteRetentionMs = Number(configOf(source, "delete.retention.ms"));
  // The other half of the time remains for catching up.
  const isStale = apartMs > Math.min(deleteRetentionMs, deleteRetentionMsMin) / 2;
  const hasNewRecords = divergingOffset > 0 && sourceEndOffset > divergingOffset;
  const mayMissTombstones = mayBeCompacted(source, wasCompacted) && isStale && hasNewRecords;
  return mayMissTombstones ? "the new primary may have removed tombstones since" : undefined;
}

function configOf({ configs }: SourceTopic, key: string): string {
  return configs.find(({ name }) => name === key)?.value ?? "";
}
