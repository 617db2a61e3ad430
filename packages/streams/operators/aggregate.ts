// An aggregate per key and window. A row's `time` is the window's end, its `sequence` the start.

import type { Serde } from "@odradek/client";
import { LAST_CLOSED } from "../engine/clock.ts";
import {
  type NoStates,
  OPERATOR,
  type Operator,
  type QueryDecoder,
  type KeyedState,
  type StateCodec,
  type States,
  type OperatorStep,
  type StreamHandler,
} from "../engine/state.ts";
import { type Binary, NEVER, type RowEntry, type StateRow } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import {
  type ArgumentRule,
  checkArgument,
  checkFields,
  FUNCTION,
  NAME,
  optional,
  SERDE,
  STATES,
  storable,
} from "./arguments.ts";
import type { KeyWindows, StoredWindow, WindowBounds, WindowChange, Windowing } from "./windows.ts";

export interface WindowValue<V> extends WindowBounds {
  readonly value: V;
  /** The highest timestamp of the window's records. */
  readonly timestamp: number;
}

export interface WindowEvent<K, V> extends WindowValue<V> {
  readonly key: K;
}

interface CommonOptions<K, Input, V, S extends States<K>> {
  /** The key serde of the topics whose handlers use the aggregate. Default: `text`. */
  readonly key?: Serde<K, never>;
  readonly value: Serde<V, never>;
  readonly initial: () => NoInfer<V>;
  readonly add: (aggregate: NoInfer<V>, input: Input) => NoInfer<V>;
  /** The state that the callbacks use. */
  readonly state?: S;
  /** Gets every new value of a window. */
  readonly onUpdate?: StreamHandler<NoInfer<WindowEvent<K, V>>, S>;
  /** Gets the final value of a window. */
  readonly onClose?: StreamHandler<NoInfer<WindowEvent<K, V>>, S>;
  /** Gets a session that was merged, before the `onUpdate` of the one that replaces it. */
  readonly onRemove?: StreamHandler<NoInfer<WindowEvent<K, V>>, S>;
  /** Gets an input and its timestamp for each closed window that it missed. Default: a warning. */
  readonly onLate?: StreamHandler<NoInfer<WindowEvent<K, Input>>, S>;
  /** Combines the values of two sessions. */
  readonly merge?: (earlier: NoInfer<V>, later: NoInfer<V>) => NoInfer<V>;
}

/** Sessions require `merge`. */
export type AggregateOptions<K, Input, V, S extends States<K>> = CommonOptions<K, Input, V, S> &
  (
    | { readonly window: Windowing<"fixed" | "sliding"> }
    | { readonly window: Windowing; readonly merge: unknown }
  );

export interface AggregateHandle<Input> {
  /**
   * Adds an input to the key's windows, at the record's event time. With a `timestamp`, only such
   * calls close the windows: prefer the topology's `timestamps`.
   */
  readonly add: (input: Input, timestamp?: number) => void;
}

/** A query returns the key's open windows. */
export type Aggregate<K, Input, V> = KeyedState<K, AggregateHandle<Input>, WindowValue<V>[]>;

const WINDOWS: ArgumentRule = {
  expected: "tumbling(), hopping(), sliding() or session()",
  accepts: (value) => typeof (value as Windowing | undefined)?.changes === "function",
};

/** Declares a windowed aggregate. For an aggregate without windows, use a store. */
export function aggregate<V, Input = void, K = string, S extends States<K> = NoStates>(
  name: string,
  options: AggregateOptions<K, Input, V, S>,
): NoInfer<Aggregate<K, Input, V>> {
  const callback = optional(FUNCTION);
  checkArgument("aggregate name", name, NAME);
  checkFields("aggregate()", options, {
    window: WINDOWS,
    key: optional(SERDE),
    value: SERDE,
    initial: FUNCTION,
    add: FUNCTION,
    merge: options?.window?.kind === "session" ? FUNCTION : callback,
    state: optional(STATES),
    onUpdate: callback,
    onClose: callback,
    onRemove: callback,
    onLate: callback,
  });
  return { name, key: options.key, [OPERATOR]: new Aggregator(name, options) };
}

class Aggregator<K, Input, V, S extends States<K>> implements Operator {
  readonly name: string;
  readonly kind: string;
  readonly clock = "window";
  readonly delay: Operator["delay"];
  readonly uses: S | undefined;
  readonly #options: AggregateOptions<K, Input, V, S>;
  readonly #codec: StateCodec<V>;

  constructor(name: string, options: AggregateOptions<K, Input, V, S>) {
    this.name = name;
    this.kind = options.window.shape;
    const { kind, spanMs, closesAfterMs } = options.window;
    const retracts = kind === "session" && options.onRemove !== undefined;
    const ms = spanMs + closesAfterMs;
    this.delay = options.onClose || retracts ? { name, ms, retracts } : undefined;
    this.uses = options.state;
    this.#options = options;
    this.#codec = { serde: options.value, origin: this };
  }

  describe(row: StateRow): Record<string, number> {
    const { start, end } = windowOf(row);
    return { start, end };
  }

  bind(step: OperatorStep): AggregateHandle<Input> {
    return { add: (input, timestamp) => this.#add(step, input, timestamp) };
  }

  expired(step: OperatorStep, row: StateRow): void {
    const stored = new StoredWindows(step.storeOf(this), row.key);
    const window = windowOf(row);
    const due = this.#options.window.retainedUntil?.(window, stored) ?? 0;
    if (due > stored.streamTime) stored.write(window, { ...row.entry, due, fires: false });
    stored.markClosed(window);
    if (row.entry.fires) this.#emit(step, this.#options.onClose, window);
  }

  query(rows: readonly StateRow[], decode: QueryDecoder): Promise<WindowValue<V>[]> {
    const open = rows.filter(({ entry }) => entry.fires).map(windowOf);
    return Promise.all(
      open.map(async ({ start, end, entry: { value, timestamp } }) => {
        return { start, end, value: await decode(this.#codec, value), timestamp };
      }),
    );
  }

  #add(step: OperatorStep, input: Input, given: number | undefined): void {
    if (step.key === null) return step.drop(this, "null_key");
    const { window, add, onUpdate, onRemove, onLate } = this.#options;
    const timestamp = given ?? step.timestamp;
    step.noteAddition(this, given);
    const stored = new StoredWindows(step.storeOf(this), step.key);
    for (const change of window.changes(timestamp, stored)) {
      const { start, end, base, merged } = change;
      const due = end + window.closesAfterMs;
      if (due <= stored.streamTime || (!base?.fires && stored.wasClosed(change))) {
        step.drop(this, "late", onLate !== undefined);
        if (onLate === undefined) continue;
        const key = step.decodeKey() as K;
        step.emit(onLate, { key, start, end, value: input, timestamp }, this.uses);
        continue;
      }
      const before = this.#valueBefore(step, change);
      const after = change.excludesRecord ? before : add(before, input);
      const value = step.encode(this.#codec, storable(after, "result of add()"));
      const latest = merged === undefined ? Math.max(timestamp, base?.timestamp ?? 0) : end;
      const entry = { value, timestamp: latest, due, fires: true };
      // Like Kafka Streams, this updates a session of a single instant in place.
      if (merged !== undefined && start < end) {
        for (const old of merged) {
          stored.write(old, undefined);
          this.#emit(step, onRemove, old);
        }
      }
      stored.write(change, entry);
      this.#emit(step, onUpdate, { start, end, entry });
    }
  }

  #valueBefore(step: OperatorStep, { base, merged = [] }: WindowChange): V {
    if (base !== undefined) return step.decode(this.#codec, base.value);
    const { initial, merge } = this.#options;
    let value = storable(initial(), "result of initial()");
    for (const { entry } of merged) {
      value = storable(
        merge?.(value, step.decode(this.#codec, entry.value)) as V,
        "result of merge()",
      );
    }
    return value;
  }

  #emit(
    step: OperatorStep,
    callback: StreamHandler<WindowEvent<K, V>, S> | undefined,
    { start, end, entry }: StoredWindow,
  ): void {
    if (callback === undefined) return;
    const key = step.decodeKey() as K;
    const value = step.decode(this.#codec, entry.value);
    step.emit(callback, { key, start, end, value, timestamp: entry.timestamp }, this.uses);
  }
}

class StoredWindows implements KeyWindows {
  readonly #store: StorePartition;
  readonly #key: Binary;

  constructor(store: StorePartition, key: Binary) {
    this.#store = store;
    this.#key = key;
  }

  get streamTime(): number {
    return this.#store.streamTime;
  }

  get(start: number, end: number): RowEntry | undefined {
    return this.#store.get({ key: this.#key, time: end, sequence: start });
  }

  wasClosed({ end }: WindowBounds): boolean {
    return end <= this.streamTime && end <= (this.#store.get(LAST_CLOSED)?.timestamp ?? -1);
  }

  markClosed(window: WindowBounds): void {
    if (!this.wasClosed(window)) this.#store.mark(LAST_CLOSED, window.end);
  }

  endingBetween(from: number, to: number, limit = NEVER): StoredWindow[] {
    const first = { key: this.#key, time: Math.max(0, from), sequence: 0 };
    return this.#store.rangeFrom(first, to, limit).map(windowOf);
  }

  write({ start, end }: WindowBounds, entry: RowEntry | undefined): void {
    this.#store.write({ key: this.#key, time: end, sequence: start }, entry);
  }
}

function windowOf({ sequence, time, entry }: StateRow): StoredWindow {
  return { start: sequence, end: time, entry };
}
