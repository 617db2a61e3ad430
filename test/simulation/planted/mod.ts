import { acknowledgedBeforeSync } from "./acknowledged_before_sync.ts";
import { batchNotCopied } from "./batch_not_copied.ts";
import { committedBeforeSync } from "./committed_before_sync.ts";
import { failedWriteAcknowledged } from "./failed_write_acknowledged.ts";
import { gatheredNotCopied } from "./gathered_not_copied.ts";
import { highWatermarkBeyondEnd } from "./high_watermark_beyond_end.ts";
import { lookupSkipsRecord } from "./lookup_skips_record.ts";
import { producersForgotten } from "./producers_forgotten.ts";
import { segmentDirectoryNotSynced } from "./segment_directory_not_synced.ts";
import { sequenceOffByOne } from "./sequence_off_by_one.ts";
import { stagedNotRetained } from "./staged_not_retained.ts";
import { timeLookupOffByOne } from "./time_lookup_off_by_one.ts";
import { tornTailKept } from "./torn_tail_kept.ts";
import type { PlantedBug } from "./planted_bug.ts";

export const NODE_BUGS: readonly PlantedBug[] = [
  acknowledgedBeforeSync,
  batchNotCopied,
  committedBeforeSync,
  failedWriteAcknowledged,
  gatheredNotCopied,
  highWatermarkBeyondEnd,
  lookupSkipsRecord,
  producersForgotten,
  segmentDirectoryNotSynced,
  sequenceOffByOne,
  stagedNotRetained,
  timeLookupOffByOne,
  tornTailKept,
];

export { BACKUP_BUGS } from "../cluster/backup/planted_bugs.ts";
export { CLUSTER_BUGS, CLUSTER_TERMS } from "./cluster_bugs.ts";
export { CONTROLLER_BUGS } from "./controller_bugs.ts";
export { DURABILITY_BUGS } from "./durability_bugs.ts";
export { RAFT_BUGS } from "./raft_bugs.ts";
export { REACTOR_BUGS } from "./reactor_bugs.ts";
export { RING_BUGS } from "./ring_bugs.ts";
export { TIERING_BUGS } from "./tiering_bugs.ts";
export { TRANSACTION_BUGS } from "./transaction_bugs.ts";
export { UPKEEP_BUGS } from "./upkeep_bugs.ts";
