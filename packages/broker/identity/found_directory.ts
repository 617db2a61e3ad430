// What a start has found out about a log directory, for the checks in this folder.

import type { Uuid } from "@odradek/base";
import type { LogEnd } from "@odradek/log/directories/log_end";
import type { LogDirectory } from "../directories/log_directories.ts";

export interface FoundDirectory extends LogDirectory {
  /** The names of its `-stray` directories. */
  readonly strays?: readonly string[];
  /** The replicas whose name also exists in another log directory. */
  readonly duplicates?: ReadonlyMap<string, FoundCopy>;
}

export interface FoundCopy extends LogEnd {
  /** Undefined if it is unknown. */
  readonly topicId: Uuid | undefined;
}
