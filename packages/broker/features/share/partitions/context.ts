// What all share partitions of a reactor have in common.

import type { Clock } from "@odradek/base";
import type { RareLines } from "@odradek/network";
import type { ShareGroupConfig } from "../../../groups/share/config.ts";
import type { RecordMemory } from "../../../partitions/serving/record_memory.ts";
import type { Replica } from "../../../replica/replica.ts";
import type { DeadLetterQueue } from "../dead_letters.ts";
import type { ShareStateClient } from "../../../coordinators/share_state.ts";

/** Counters since the start of the reactor, for metrics. */
export class ShareCounts {
  shareRecordsAccepted = 0;
  shareRecordsReleased = 0;
  shareRecordsRejected = 0;
  shareRecordsRenewed = 0;
  /** Counts records, not ranges. */
  shareLockTimeouts = 0;
  shareLoads = 0;
  shareLoadMs = 0;
  /** Loads that found the stored state ahead of the log. */
  shareLoadsBeyondLogEnd = 0;
}

export interface ShareContext {
  readonly clock: Clock;
  readonly stateClient: Pick<ShareStateClient, "read" | "write">;
  readonly deadLetters: DeadLetterQueue;
  /** The current settings of a group. */
  readonly configOf: (groupId: string) => ShareGroupConfig;
  /** Whether `share.version` enables dead letters. */
  readonly supportsDeadLetters: () => boolean;
  /** Has the scrubber verify and repair the segment that contains an offset. */
  readonly damaged: (partition: Replica, offset: number) => void;
  readonly counts: ShareCounts;
  /** Absent: share fetches copy records without a limit. */
  readonly memory?: RecordMemory | undefined;
  readonly log: Pick<RareLines, "warn">;
}
