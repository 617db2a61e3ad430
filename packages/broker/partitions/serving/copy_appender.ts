// The interface through which `features/restore/` serves AppendCopy requests.

import type { WaitingRequests } from "../../calls/waiting_requests.ts";
import type { LogReader } from "../../replica/reading/log_reader.ts";
import type { Replica } from "../../replica/replica.ts";
import type { CopyCall, CopyResult } from "../service.ts";
import type { PartitionAccess } from "./partition_access.ts";
import type { RecordDeletions } from "./record_deletions.ts";

export interface CopyContext {
  readonly access: PartitionAccess;
  readonly deletions: RecordDeletions;
  readonly reader: LogReader;
  readonly requests: WaitingRequests;
}

export type CopyAppender = (
  replica: Replica,
  call: CopyCall,
  context: CopyContext,
) => Promise<CopyResult>;
