// A compacted topic as a read-only map that follows the topic.

import { Fault, reason, sleep, unlessAborted, withLinkedSignal } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { checkOptions } from "../options/check_options.ts";
import { BrokerRefused, ClusterClosed, mayRetry } from "../refused.ts";
import { isPromise } from "../serdes/is_promise.ts";
import { isTopic, type Topic } from "../serdes/topic.ts";
import { wrongArgument } from "../settings.ts";
import { type TableOptions, tableSettings } from "./options.ts";
import { TableReader, type TableReaderOptions } from "./table_reader.ts";
import { TableState } from "./table_state.ts";

const RELOAD_BACKOFF_MS = 1000;

export type TableHealth =
  /** The table is reading its topic from the start. After a reset it serves its old entries. */
  | "loading"
  | "reading"
  /** A partition cannot be fetched: its leader is unavailable, or the topic was deleted. */
  | "unreachable"
  /** A serde keeps failing, as when its registry is unreachable. */
  | "stuck"
  /** The table is closed, or an error has stopped it. */
  | "ended";

/**
 * The latest value of each key of a topic, in memory. Keys are compared by value. If an error stops
 * the table, every read throws it. A closed table keeps its last entries.
 */
export class TopicTable<K = string, V = Uint8Array> implements Iterable<[K, V]>, AsyncDisposable {
  readonly #options: TableReaderOptions<K, V>;
  readonly #ending = new AbortController();
  readonly #metered: Disposable;
  readonly #close = (): void => {
    const why: unknown = this.#options.signal?.reason;
    // A timeout is meant for the load. Closing the table then would freeze its entries.
    if (this.#hasLoaded && (why as Partial<Error> | undefined)?.name === "TimeoutError") return;
    this.#end(why);
    this.#warnsOfRead = true;
  };
  #warnsOfRead = false;
  #reader: TableReader<K, V>;
  #state = new TableState<K, V>();
  /** Resolves when the current reader has caught up for the first time. */
  #loading = Promise.withResolvers<void>();
  #hasLoaded = false;
  #failure: { readonly error: unknown } | undefined;

  /** Starts to load. Applications use `kafka.table`, which also waits for the result. */
  constructor(cluster: Connections, topic: Topic<K, V>, options: TableOptions<K, V> = {}) {
    if (!isTopic(topic)) throw wrongArgument("topic", topic, "topic(name)");
    const settings = tableSettings(options);
    this.#options = { ...settings, cluster, topic, onChange: this.#watched(settings.onChange) };
    options.signal?.throwIfAborted();
    options.signal?.addEventListener("abort", this.#close, { once: true });
    this.#reader = new TableReader(this.#options);
    this.#metered = cluster.meter.watchTable(() => this.#reader.partitions);
    this.#follow().catch((error: unknown) => this.#fail(error));
  }

  /** Resolves when a new table has caught up with its topic. */
  static async loaded<K, V>(table: TopicTable<K, V>): Promise<TopicTable<K, V>> {
    const { cluster, topic, loadTimeoutMs } = table.#options;
    const timer = cluster.clock.schedule(loadTimeoutMs, () => {
      const limit = `loadTimeoutMs (${loadTimeoutMs} ms)`;
      table.#fail(new Fault("network", `Table "${topic.name}" did not load within ${limit}`));
    });
    await unlessAborted(table.#loading.promise, table.#ending.signal).finally(() => timer.cancel());
    return table;
  }

  get health(): TableHealth {
    if (this.#ending.signal.aborted) return "ended";
    if (this.#state !== this.#reader.state) return "loading";
    return this.#reader.problem ?? "reading";
  }

  get size(): number {
    return this.#current.size;
  }

  get(key: K): V | undefined {
    return this.#current.get(key);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  entries(): IterableIterator<[K, V]> {
    return this.#current.entries();
  }

  keys(): IterableIterator<K> {
    return this.#current.entries().map(([key]) => key);
  }

  values(): IterableIterator<V> {
    return this.#current.entries().map(([, value]) => value);
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.entries();
  }

  /**
   * Resolves when the table contains every record that was acknowledged before the call. Rejects
   * after `stallTimeoutMs` without progress; the table then continues to read.
   */
  async sync(options: { readonly signal?: AbortSignal | undefined } = {}): Promise<void> {
    const { signal } = checkOptions(options, { of: "sync()", known: { signal: true } });
    await withLinkedSignal([this.#ending.signal, signal], (until) => this.#sync(until));
  }

  async #sync(until: AbortSignal): Promise<void> {
    for (;;) {
      const reader = this.#reader;
      try {
        await reader.catchUp(until);
        return await unlessAborted(this.#loading.promise, until);
      } catch (error) {
        until.throwIfAborted();
        if (!isReset(error)) throw error;
      }
    }
  }

  /** Stops reading. */
  close(): Promise<void> {
    this.#end(new Fault("network", `Table "${this.#options.topic.name}" is closed`));
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  get #current(): TableState<K, V> {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#warnsOfRead) {
      this.#warnsOfRead = false;
      const { cluster, topic } = this.#options;
      const message = `Table "${topic.name}" was closed by its signal, so its entries may be stale`;
      cluster.settings.onWarning({ code: "ODRADEK_TABLE_FAILED", message });
    }
    return this.#state;
  }

  /** Makes a rejection of an asynchronous listener fail the table, as an exception does. */
  #watched(onChange: TableOptions<K, V>["onChange"]): TableOptions<K, V>["onChange"] {
    if (onChange === undefined) return undefined;
    return (change) => {
      const result: unknown = onChange(change);
      if (isPromise(result)) result.then(undefined, (error: unknown) => this.#fail(error));
    };
  }

  /** Loads the topic, and loads it again whenever the log no longer contains the position. */
  async #follow(): Promise<never> {
    for (;;) {
      const reader = this.#reader;
      try {
        await this.#load(reader);
        await this.#publish(reader);
        await unlessAborted(new Promise(() => undefined), reader.signal);
      } catch (error) {
        if (!isReset(error) || this.#ending.signal.aborted) throw error;
        this.#reload(error);
      }
    }
  }

  /** Only the first load fails when it stalls. Later there are old entries to serve. */
  async #load(reader: TableReader<K, V>): Promise<void> {
    for (;;) {
      try {
        return await reader.catchUp();
      } catch (error) {
        if (!this.#hasLoaded || reader.signal.aborted || !mayRetry(error)) throw error;
        const message = `Still reloading table "${this.#options.topic.name}": ${reason(error)}`;
        this.#options.cluster.settings.onWarning({ code: "ODRADEK_STUCK", message });
        await sleep(this.#options.cluster.clock, RELOAD_BACKOFF_MS, reader.signal);
      }
    }
  }

  async #publish(reader: TableReader<K, V>): Promise<void> {
    const { onChange } = this.#options;
    const earlier = this.#state;
    reader.state.endLoad();
    reader.onChange = onChange;
    this.#state = reader.state;
    if (onChange) await reader.announce(reader.state.changesSince(earlier), this.#ending.signal);
    this.#hasLoaded = true;
    this.#loading.resolve();
  }

  #reload(error: unknown): void {
    const { cluster, topic } = this.#options;
    cluster.meter.consumerEvent("reset", topic.name);
    const message = `Reloading table "${topic.name}": ${reason(error)}`;
    new RecordEvents(cluster).warn("ODRADEK_OFFSET_RESET", message);
    if (this.health !== "loading") this.#loading = Promise.withResolvers();
    this.#reader = new TableReader(this.#options);
  }

  #fail(error: unknown): void {
    if (this.#ending.signal.aborted) return;
    this.#end(error);
    if (error instanceof ClusterClosed) return;
    this.#failure = { error };
    // Before the first load, `kafka.table` rejects with the error.
    if (!this.#hasLoaded) return;
    const { cluster, topic } = this.#options;
    const message = `Table "${topic.name}" has stopped, and its reads will throw: ${reason(error)}`;
    cluster.settings.onWarning({ code: "ODRADEK_TABLE_FAILED", message });
  }

  #end(error: unknown): void {
    this.#options.signal?.removeEventListener("abort", this.#close);
    this.#metered[Symbol.dispose]();
    this.#ending.abort(error);
    this.#reader.end(error);
  }
}

/** Whether the log was truncated, recreated, or deleted beyond the reader's position. */
function isReset(error: unknown): boolean {
  return error instanceof BrokerRefused && error.error === "OFFSET_OUT_OF_RANGE";
}
