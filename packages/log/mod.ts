// The public interface of the package: the log of a partition, and log directories.

export * from "./opening/closed_log.ts";
export type { CompactionRange } from "./compaction/range.ts";
export { CompactionShare } from "./compaction/share.ts";
export * from "./directories/mod.ts";
export * from "./epochs.ts";
export * from "./gathered.ts";
export * from "./log.ts";
export { type LogCopy, SourceFault } from "./moving/log_copy.ts";
export { type LogHandover, resumedState } from "./opening/handover.ts";
export * from "./opening/open.ts";
export type { FirstBatch, TransactionGuard } from "./producers/guards.ts";
export * from "./producers/producer_state.ts";
export * from "./producers/producers.ts";
export type { BatchList, ListedBatch } from "./reading/batch_list.ts";
export { DamagedSegmentFault } from "./reading/verified_range.ts";
export type { LogSlice, ReadRequest } from "./reads.ts";
export type { ClosedSegment } from "./scrub/closed_segment.ts";
export type { SegmentPatch } from "./scrub/patch.ts";
export type { DamagedRange, SegmentDamage } from "./scrub/verify_job.ts";
export type { AbortedTransaction } from "./segments/transaction_index.ts";
export type { Survey } from "./opening/survey.ts";
export type { ScratchVolume } from "./rewriting/scratch_space.ts";
export { TaskCancelled } from "./tasks/log_tasks.ts";
export * from "./timestamps.ts";
