// The contract between the engine and the operators: stores, tables, timers, windows and joins.

import type {
  AnyTopic,
  ConsumerRecord,
  ProcessorContext,
  RecordHeader,
  Serde,
} from "@odradek/client";
import type { Binary, StateRow } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";

/** Hides the implementation of a declaration from applications. */
export const OPERATOR: unique symbol = Symbol("operator");

/** Declared state with keys of type `K`. Handlers get a `Handle`, and queries a `Result`. */
export interface KeyedState<K = unknown, Handle = unknown, Result = unknown> {
  readonly name: string;
  /** Determines only the type. Keys are converted by the serde of the input topic. */
  readonly key: Serde<K, never> | undefined;
  readonly [OPERATOR]: Operator & {
    /** Creates the handle for the key of a step. */
    bind(step: OperatorStep): Handle;
    query(rows: readonly StateRow[], decode: QueryDecoder): Promise<Result>;
  };
}

/** The state that a handler uses, under the names by which it accesses it. */
export type States<K = unknown> = Readonly<Record<string, KeyedState<K>>>;
export type NoStates = Record<never, never>;

/** The second argument of every handler and callback. `send` inherits the timestamp. */
export interface StreamContext<S extends States = NoStates> extends ProcessorContext {
  /** The declared state, bound to the current key. */
  readonly state: {
    readonly [Name in keyof S]: S[Name] extends KeyedState<unknown, infer Handle> ? Handle : never;
  };
}

/** It may be asynchronous. If it fails, its state changes and its output are discarded. */
export type StreamHandler<Event, S extends States = NoStates> = (
  event: Event,
  context: StreamContext<S>,
) => unknown;

export interface ResultDelay {
  /** The operator's name in `from`. */
  readonly name: string;
  /** How much older than its row's due time a result can be. */
  readonly ms: number;
  /** Whether a later record can also cause such a result, by merging sessions. */
  readonly retracts?: boolean;
}

/** The owner of one store and its changelog. */
export interface Operator {
  readonly name: string;
  /** Committed with the offsets, so that rows are never read as those of another kind. */
  readonly kind: string;
  /**
   * What makes rows due. The first three follow the task's clock. With "task", every record needs a
   * valid timestamp. A "window" can stay behind the clock, or have its own time.
   */
  readonly clock: "task" | "join" | "window" | "wall" | "none";
  /** Set if its rows have results that are older than the stream time. */
  readonly delay?: ResultDelay | undefined;
  /** The state that its callbacks use. */
  readonly uses?: States | undefined;
  /** The input that fills a table. */
  readonly source?: InputHandler;
  /** What the dead letter of a due row needs besides its key and value, as headers. */
  describe?(row: StateRow): Record<string, string | number>;
  /** Called after a due row has been deleted. */
  expired?(step: OperatorStep, row: StateRow): void;
}

export type InputRecord = ConsumerRecord<unknown, unknown>;

export interface InputHandler {
  readonly topic: AnyTopic;
  /** The event time is that of the step, not of `raw`. */
  handle(step: OperatorStep, raw: ConsumerRecord): unknown;
}

/** A serde, and the context in which it converts stored bytes. */
export interface StateCodec<T> {
  readonly serde: Serde<T, never>;
  /** The topic that the bytes come from, or the operator to whose changelog they belong. */
  readonly origin: AnyTopic | Operator;
  readonly headers?: readonly RecordHeader[];
}

export type QueryDecoder = <T>(codec: StateCodec<T>, stored: Binary) => T | Promise<T>;

export type DropReason =
  "late" | "null_key" | "null_value" | "future_timestamp" | "missed_intervals";

/** The processing of one record or one due row. It takes effect completely or not at all. */
export interface OperatorStep {
  readonly key: Binary | null;
  /** The timestamp of the current record, or of the current callback's event. */
  readonly timestamp: number;
  /** Throws Rejected if the key is null. */
  requireKey(operator: Operator): Binary;
  decodeKey(): unknown;
  /** Throws once the step has ended. */
  storeOf(operator: Operator): StorePartition;
  /** The time that makes the operator's rows due, including the current record; or -1. */
  timeOf(operator: Operator): number;
  /** The due time of a row that is written now. */
  dueAfter(operator: Operator, ttlMs: number | undefined): number;
  /** Throws Rejected for an invalid timestamp. Returns whether it may advance stream time. */
  checkTime(operator: Operator, timestamp: number): boolean;
  /** Like `checkTime`, for an aggregate. One that is given timestamps has its own time. */
  noteAddition(operator: Operator, timestamp: number | undefined): void;
  /** Calls back with a copy of the input record that no handler has seen. May return a promise. */
  withRecord(use: (record: InputRecord, step: OperatorStep) => unknown): unknown;
  encode<T>(codec: StateCodec<T>, value: T): Binary;
  decode<T>(codec: StateCodec<T>, stored: Binary): T;
  contextOf<S extends States>(states: S | undefined): StreamContext<S>;
  /** Calls a callback within this step, after the current one has finished. */
  emit<Event extends { readonly timestamp: number }, S extends States>(
    callback: StreamHandler<Event, S>,
    event: Event,
    states: S | undefined,
  ): void;
  /** Like `emit`, for an event that contains parts of the input record. */
  emitFromRecord<Event extends { readonly timestamp: number }, S extends States>(
    callback: StreamHandler<Event, S>,
    eventOf: (record: InputRecord) => Event,
    states: S | undefined,
  ): void;
  /** Counts a dropped record, and warns unless a callback handles it. */
  drop(operator: Operator, reason: DropReason, isHandled?: boolean): void;
}
