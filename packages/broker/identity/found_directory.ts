// What a start has found out about a log directory, for the checks in this folder.

import type { Uuid } from "@odradek/base";
import type { LogDirectory } from "../partitions/log_directories.ts";

export interface FoundDirectory extends LogDirectory {
  /** Whether no write of the last run can have been lost, as after a clean stop or a kill. */
  readonly hasAllWrites?: boolean;
  /** The broker epoch of the last run that used it; -1 if that is unknown. */
  readonly brokerEpoch?: number;
  /** The names of its `-stray` directories. */
  readonly strays?: readonly string[];
  /** The topic id, if known, of each replica whose name also exists in another log directory. */
  readonly duplicates?: ReadonlyMap<string, Uuid | undefined>;
  /** The duplicates whose logs end at offset 0. */
  readonly emptyDuplicates?: ReadonlySet<string>;
}
