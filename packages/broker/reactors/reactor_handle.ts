// The calls that the main thread makes on a reactor.

import type { CheckpointLines } from "@odradek/log/directories/mod";
import type { InheritedConfig } from "@odradek/metadata/configs/mod";
import type { ListenerPlace } from "./listeners.ts";

/** A handle to a reactor on this thread or another. */
export interface ReactorHandle {
  /** `inherited`: for a spare reactor, from the first one. */
  listen(places: readonly ListenerPlace[], inherited?: InheritedConfig): Promise<void>;
  /** The checkpoint lines of each log directory, in the broker's order of directories. */
  checkpoints(): Promise<readonly CheckpointLines[]>;
  /**
   * A number that changes whenever the result of `checkpoints` would. Replicas in failed log
   * directories are released first.
   */
  checkpointMark(): Promise<number>;
  /**
   * On the first reactor: resolves when no partition is between two reactors. None moves until each
   * such call has had its `resumeMoves`.
   */
  suspendMoves(): Promise<void>;
  resumeMoves(): Promise<void>;
  stopListening(): Promise<void>;
  /** Closes the logs. `checkpoints` still reports them afterwards. */
  stop(): Promise<void>;
  /** After `stop`, the lines for `writeClosedLogs` of each log directory, in the same order. */
  closedLogs(): Promise<readonly string[]>;
}
