// The public interface of the package.

export type { KeyPartitioner } from "./engine/partitioners.ts";
export type { TimestampExtractor, TopologyOptions } from "./engine/plan.ts";
export type { ScanEntry, KeyScanOptions } from "./engine/query.ts";
export type { KeyedState, States, StreamContext, StreamHandler } from "./engine/state.ts";
export {
  type Aggregate,
  type AggregateHandle,
  type AggregateOptions,
  aggregate,
  type WindowEvent,
  type WindowValue,
} from "./operators/aggregate.ts";
export { type AggregateFunction, aggregates, type NumberSummary } from "./operators/aggregates.ts";
export type { AsOfJoinOptions, AsOfJoinType } from "./operators/as_of_join.ts";
export { type RepartitionOptions, repartition } from "./operators/repartition.ts";
export {
  type KeyedList,
  type KeyedMap,
  type ListHandle,
  listStore,
  type MapHandle,
  mapStore,
  type TimeRange,
} from "./operators/collections.ts";
export { type Migration, migrating } from "./operators/migrating.ts";
export {
  type KeyedStore,
  type StoreHandle,
  type KeyedStoreOptions,
  store,
} from "./operators/store.ts";
export type { JoinEvent, JoinedPair, JoinOptions, JoinType } from "./operators/stream_join.ts";
export { structured } from "./operators/structured.ts";
export { type LocalTable, localTable, type TableHandle } from "./operators/table.ts";
export type { TableJoinEvent, TableJoinOptions } from "./operators/table_join.ts";
export {
  type KeyedTimer,
  type TimerEvent,
  type TimerHandle,
  type TimerOptions,
  timer,
} from "./operators/timer.ts";
export { hopping, session, sliding, tumbling, type Windowing } from "./operators/windows.ts";
export type { RestoreProgress, StreamsOptions, StreamsRunOptions } from "./runtime/options.ts";
export type { QueryResult, StreamsHealth, StreamTaskStatus } from "./runtime/status.ts";
export { type Streams, streams } from "./streams.ts";
export { type TestDriver, type TestDriverOptions, testDriver } from "./test_driver.ts";
export { type StreamTopology, topology } from "./topology.ts";
