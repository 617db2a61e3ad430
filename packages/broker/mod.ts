// What the main thread of a node needs of its broker. The reactors have modules of their own, which
// only their threads load.

export * from "./broker.ts";
export { type CheckpointEntry, checkpointIntervalMs } from "./checkpoint_files.ts";
export * from "./controller_link.ts";
export type { GroupFigure, GroupFigures } from "./figures/group_figures.ts";
export {
  type FigureName,
  FIGURES,
  type ReactorFigures,
  type ToldReactor,
} from "./figures/reactor_figures.ts";
export { TRAFFIC, type TrafficName } from "./figures/traffic.ts";
export * from "./lifecycle.ts";
export {
  isFull,
  publishSpace, scratchBytesOf,
  reserveBytesOf,
  UNLIMITED_BUDGET_BYTES,
  unmeasuredSpace,
} from "./partitions/writing/free_space.ts";
export {
  allOffline,
  forgetAllFound,
  isOffline,
  type LogDirectory,
  online,
  unusableDirectory,
} from "./partitions/log_directories.ts";
export type { ListenerPlace } from "./reactors/listeners.ts";
export * from "./reactors/progress.ts";
export { configuredCordons } from "./balancing/cordons.ts";
