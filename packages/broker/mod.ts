// What the main thread of a node needs of its broker. The reactors have modules of their own, which
// only their threads load.

export * from "./lifecycle/broker.ts";
export { type CheckpointEntry, checkpointIntervalMs } from "./directories/checkpoint_files.ts";
export * from "./cluster/controller_link.ts";
export type { GroupCount, GroupFigure, GroupFigures } from "./metrics/group_figures.ts";
export {
  type FigureName,
  FIGURES,
  type ReactorFigures,
  type ToldReactor,
} from "./metrics/reactor_figures.ts";
export { TRAFFIC, type TrafficName } from "./replica/traffic.ts";
export * from "./lifecycle/lifecycle.ts";
export {
  isFull,
  publishSpace, scratchBytesOf,
  reserveBytesOf,
  UNLIMITED_BUDGET_BYTES,
} from "./directories/free_space.ts";
export {
  allOffline,
  forgetAllFound,
  isOffline,
  type LogDirectory,
  online,
  unusableDirectory,
} from "./directories/log_directories.ts";
export type { ListenerPlace } from "./reactors/listeners.ts";
export * from "./reactors/progress.ts";
export { configuredCordons } from "./features/balancing/cordons.ts";
export type { ReactorHandle } from "./reactors/reactor_handle.ts";
