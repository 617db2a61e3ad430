// One pass over a table's topic, from the start of each partition. It applies the records to a
// state, follows new partitions, and reports when it has reached the end offsets.

import { Fault, sleep, unlessAborted, type Uuid, withLinkedSignal } from "@odradek/base";
import type { Connections } from "../cluster/connections.ts";
import type { Chunk } from "../consumer/chunk.ts";
import { Fetcher } from "../consumer/fetcher.ts";
import { askOffsets, OFFSET_TIMES } from "../consumer/offsets.ts";
import { RecordEvents } from "../consumer/records/record_events.ts";
import { LoopPacer } from "../dispatch/loop_pacer.ts";
import { BrokerRefused, mayRetry } from "../refused.ts";
import { isPromise } from "../serdes/is_promise.ts";
import type { Topic } from "../serdes/topic.ts";
import type { ReadPartition } from "../telemetry/meter.ts";
import type { TableSettings } from "./options.ts";
import { TableDecoder } from "./table_decoder.ts";
import { type TableChange, TableState } from "./table_state.ts";

export interface TableReaderOptions<K, V> extends TableSettings<K, V> {
  readonly cluster: Connections;
  readonly topic: Topic<K, V>;
}

/** A single failure is normal after a leader change. */
const UNHEALTHY_FAILURES = 3;

export class TableReader<K, V> {
  readonly state = new TableState<K, V>();
  /** Set once the state is visible to the application. */
  onChange: ((change: TableChange<K, V>) => void) | undefined;
  readonly #options: TableReaderOptions<K, V>;
  readonly #fetcher: Fetcher;
  readonly #decoder: TableDecoder<K, V>;
  readonly #ending = new AbortController();
  /** The next offset to apply, by partition. */
  readonly #positions: number[] = [];
  /** Called when a position has advanced. */
  readonly #waiters = new Set<() => void>();
  #topicId: Uuid | undefined;
  readonly #pacer: LoopPacer;
  #announcing: Promise<void> | undefined;

  constructor(options: TableReaderOptions<K, V>) {
    const { cluster, fetch } = options;
    const { signal } = this.#ending;
    this.#options = options;
    this.#pacer = new LoopPacer(cluster.clock);
    this.#fetcher = new Fetcher(cluster, fetch, { refreshesEnds: true });
    this.#decoder = new TableDecoder({ ...options, signal, events: new RecordEvents(cluster) });
    this.#read().catch((error: unknown) => this.end(error));
    this.#followPartitions().catch((error: unknown) => this.end(error));
  }

  /** Aborts with the error that has ended the reader. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  /** Why the reader makes no progress, if it does not. */
  get problem(): "stuck" | "unreachable" | undefined {
    if (this.#fetcher.failureCount >= UNHEALTHY_FAILURES) return "unreachable";
    return this.#decoder.failureCount >= UNHEALTHY_FAILURES ? "stuck" : undefined;
  }

  get partitions(): ReadPartition[] {
    const topic = this.#options.topic.name;
    return this.#positions.map((position, partition) => {
      const end = this.#fetcher.endOf({ topic, partition });
      return { topic, partition, lag: end === undefined ? end : Math.max(0, end - position) };
    });
  }

  end(error: unknown): void {
    this.#ending.abort(error);
    this.#fetcher.close();
  }

  /** Resolves when the state contains every record that was acknowledged before the call. */
  catchUp(until?: AbortSignal): Promise<void> {
    return withLinkedSignal([this.signal, until], (signal) => this.#catchUp(signal));
  }

  /** Passes the changes of a load to `onChange`. No record is applied meanwhile. */
  async announce(changes: Iterable<TableChange<K, V>>, signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const pacer = new LoopPacer(this.#options.cluster.clock);
    this.#announcing = promise;
    try {
      for (const change of changes) {
        if (pacer.mustYieldAfterRecord()) await unlessAborted(pacer.nextSlice(), signal);
        this.onChange?.(change);
      }
    } finally {
      this.#announcing = undefined;
      resolve();
    }
  }

  async #catchUp(signal: AbortSignal): Promise<void> {
    const { cluster, stallTimeoutMs: timeoutMs } = this.#options;
    const findEnds = async (): Promise<number[]> =>
      await this.#offsets(await this.#assignPartitions(), OFFSET_TIMES.latest);
    const ends = await unlessAborted(cluster.persist(findEnds, { timeoutMs, signal }), signal);
    for (;;) {
      const behind = ends.findIndex((end, partition) => (this.#positions[partition] ?? 0) < end);
      if (behind < 0) return;
      if (!(await this.#progress(ends, signal))) throw this.#stalled(behind, ends);
    }
  }

  /** Resolves with true when a partition that is short of its end advances, else with false. */
  #progress(ends: readonly number[], signal: AbortSignal): Promise<boolean> {
    const { cluster, stallTimeoutMs } = this.#options;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const lag = (): number =>
      ends.reduce((sum, end, i) => sum + Math.max(0, end - (this.#positions[i] ?? 0)), 0);
    const before = lag();
    const check = (): void => {
      if (lag() < before) resolve(true);
    };
    const timer = cluster.clock.schedule(stallTimeoutMs, () => resolve(false));
    this.#waiters.add(check);
    return unlessAborted(promise, signal).finally(() => {
      timer.cancel();
      this.#waiters.delete(check);
    });
  }

  #stalled(partition: number, ends: readonly number[]): Fault {
    const { topic, stallTimeoutMs } = this.#options;
    const position = this.#positions[partition];
    const where = `partition ${partition} is at offset ${position} of ${ends[partition]}`;
    const limit = `stallTimeoutMs (${stallTimeoutMs} ms)`;
    const what = `Table "${topic.name}" made no progress within ${limit}`;
    const why = "A broker or serde may be unavailable, or a transaction may be open";
    return new Fault("network", `${what}: ${where}. ${why}`);
  }

  /** Starts to fetch the partitions that are new, and returns the numbers of all. */
  async #assignPartitions(): Promise<number[]> {
    const { cluster, topic } = this.#options;
    cluster.invalidate();
    const all = (await cluster.topic(topic.name)).partitions.map((_, partition) => partition);
    this.#checkTopicId();
    const added = all.filter((partition) => this.#positions[partition] === undefined);
    const starts = await this.#offsets(added, OFFSET_TIMES.earliest);
    this.signal.throwIfAborted();
    for (const partition of added) {
      // A concurrent call may have been faster.
      if (this.#positions[partition] !== undefined) continue;
      this.#positions[partition] = starts[partition] ?? 0;
      this.#fetcher.assign({ topic: topic.name, partition }, starts[partition] ?? 0);
    }
    return all;
  }

  /**
   * The offsets by partition. The end is the high watermark: committed records can follow an open
   * transaction, so the last stable offset would miss them.
   */
  async #offsets(partitions: readonly number[], timestamp: number): Promise<number[]> {
    const { cluster, topic } = this.#options;
    const queries = partitions.map((partition) => ({ topic: topic.name, partition, timestamp }));
    const offsets: number[] = [];
    for (const [{ partition }, found] of await askOffsets(cluster, queries)) {
      if (found instanceof Error) throw found;
      offsets[partition] = found.offset;
    }
    return offsets;
  }

  /** A recreated topic can already be longer than the position, so a fetch would not fail. */
  #checkTopicId(): void {
    const { cluster, topic } = this.#options;
    const topicId = cluster.view.topics.get(topic.name)?.topicId ?? this.#topicId;
    this.#topicId ??= topicId;
    if (topicId === this.#topicId) return;
    this.end(new BrokerRefused("OFFSET_OUT_OF_RANGE", "the topic was deleted and recreated"));
    this.signal.throwIfAborted();
  }

  async #followPartitions(): Promise<never> {
    const { clock, settings } = this.#options.cluster;
    for (;;) {
      await sleep(clock, settings.metadataAgeMsMax, this.signal);
      await this.#assignPartitions().catch((error: unknown) => {
        if (!mayRetry(error)) throw error;
      });
    }
  }

  async #read(): Promise<never> {
    for (;;) await this.#apply(await this.#fetcher.next(this.signal));
  }

  async #apply(chunk: Chunk): Promise<void> {
    const { signal } = this;
    this.#checkTopicId();
    for await (const records of chunk.records()) {
      if (this.#pacer.mustYield()) await this.#pacer.nextSlice();
      for (const record of records) {
        const decoding = this.#decoder.decode(record);
        const entry = isPromise(decoding) ? await decoding : decoding;
        if (this.#announcing !== undefined) await this.#announcing;
        signal.throwIfAborted();
        const change = entry && this.state.apply(entry);
        if (change !== undefined) this.onChange?.(change);
        const mustYield = this.#pacer.mustYieldAfterRecord();
        if (mustYield || isPromise(decoding)) this.#advance(chunk.partition, record.offset + 1);
        if (mustYield) await this.#pacer.nextSlice();
      }
    }
    this.#advance(chunk.partition, chunk.nextOffset);
  }

  #advance(partition: number, offset: number): void {
    this.#positions[partition] = offset;
    for (const check of this.#waiters) check();
  }
}
