// Gives records to handlers: as many at the same time as the program allows, in the order that it
// wants. A record that fails is tried again later, and holds up only those behind it in its lane.

import type { Timer } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import { backoffMs } from "../../cluster/backoff.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import { isPromise } from "../../serdes/is_promise.ts";
import type { HandlerFailure } from "./dead_letters.ts";
import type { PartitionTask, PartitionWork } from "./partition_work.ts";
import type { HandlerContext } from "./record_task.ts";
import type { RunSettings } from "./run_options.ts";

export interface DispatcherOptions extends RunSettings {
  readonly cluster: Connections;
  /** Memory for records of a partition that have to wait. */
  readonly heldBackBytesMax: number;
  /** Whether the program wants no records of the partition for now. */
  readonly isPaused: (work: PartitionWork) => boolean;
  /** Answers with a promise only if a serde does. */
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: HandlerContext) => unknown;
  /** All records of a partition that were there have been handed out. */
  readonly exhausted: (work: PartitionWork) => void;
  /** Takes a record that has failed permanently. If this fails as well, the run does. */
  readonly bury: (task: PartitionTask, failure: HandlerFailure) => Promise<void>;
  readonly failed: (error: unknown) => void;
}

/** The longest that handlers which never wait keep all else from running. */
const TURN_MS_MAX = 20;
/** Records between two looks at the clock. */
const TURN_RECORDS = 32;

export class Dispatcher {
  readonly #options: DispatcherOptions;
  /**
   * Partitions with new records to hand out. The first is served until it has none, or must wait.
   */
  readonly #sources: PartitionWork[] = [];
  /**
   * Partitions that go on where they were. They come first, for their records are in the caches.
   */
  readonly #begun: PartitionWork[] = [];
  /** Tasks whose turn has come. */
  readonly #ready: PartitionTask[] = [];
  /** The oldest try comes first. */
  readonly #running = new Set<PartitionTask>();
  #isFilling = false;
  #hasEnded = false;
  /** When records were handed out last, by the monotonic clock. */
  #nowMs = 0;
  /** Looks for handlers that take too long. */
  #watching: Timer | undefined;

  constructor(options: DispatcherOptions) {
    this.#options = options;
  }

  /** A partition has records to hand out, or can go on with them. */
  list(work: PartitionWork): void {
    if (work.isListed || !work.hasRecords || !this.#isOpen(work)) return;
    work.isListed = true;
    (work.isBegun ? this.#begun : this.#sources).push(work);
    this.#fill();
  }

  #isOpen(work: PartitionWork): boolean {
    const { heldBackBytesMax, isPaused } = this.#options;
    return work.isOpenTo(heldBackBytesMax) && !isPaused(work);
  }

  /**
   * Begins nothing more of a partition. Resolves when no handler works on it any longer. `reason`:
   * aborts the signals of those that do.
   */
  async stop(work: PartitionWork, reason?: unknown): Promise<void> {
    const stopped = work.stop();
    if (reason !== undefined) {
      for (const task of this.#running) if (task.work === work) task.abort(reason);
    }
    await stopped;
  }

  /** Begins nothing more of any partition. */
  end(): void {
    this.#hasEnded = true;
  }

  close(): void {
    this.#watching?.cancel();
  }

  /** Gives records to handlers that are free. */
  #fill(): void {
    if (this.#isFilling) return;
    this.#isFilling = true;
    const { clock } = this.#options.cluster;
    const beganMs = clock.monotonic();
    this.#nowMs = beganMs;
    for (let count = 1; this.#running.size < this.#options.concurrency; count++) {
      if (this.#hasEnded) break;
      const task = this.#ready.shift() ?? this.#next();
      if (task === undefined) break;
      if (!task.work.isStopped) this.#begin(task);
      if (count % TURN_RECORDS !== 0 || clock.monotonic() - beganMs < TURN_MS_MAX) continue;
      clock.soon(() => this.#fill());
      break;
    }
    this.#isFilling = false;
  }

  /** The next record without a pending predecessor; undefined: there is none. */
  #next(): PartitionTask | undefined {
    for (;;) {
      const begun = this.#begun.at(-1);
      const work = begun ?? this.#sources[0];
      if (work === undefined) return undefined;
      const isOpen = this.#isOpen(work);
      const task = isOpen ? this.#taskOf(work) : undefined;
      if (task !== undefined) {
        if (work.admit(task)) return task;
        continue;
      }
      if (begun === undefined) this.#sources.shift();
      else this.#begun.pop();
      work.isListed = false;
      if (isOpen) this.#options.exhausted(work);
    }
  }

  #taskOf(work: PartitionWork): PartitionTask | undefined {
    try {
      return work.next();
    } catch (error) {
      // The batch is not what it says. It is unknown which record is.
      this.#options.failed(error);
      return undefined;
    }
  }

  #begin(task: PartitionTask): void {
    const { decode, handle } = this.#options;
    let decoded: unknown;
    try {
      decoded = decode(task.record);
    } catch (error) {
      // The same bytes would fail again.
      task.work.occupy(task);
      return void this.#bury(task, error);
    }
    try {
      const handling = isPromise(decoded)
        ? decoded.then((record) => handle(record, task))
        : handle(decoded, task);
      if (isPromise(handling)) this.#await(task, handling);
      else this.#end(task);
    } catch (error) {
      this.#fail(task, error);
    }
  }

  #await(task: PartitionTask, handling: Promise<unknown>): void {
    const { work } = task;
    task.sinceMs = this.#nowMs;
    this.#enter(task);
    work.occupy(task);
    this.#watch();
    const { failures } = task;
    // A handler that was given up may end later, when it is no longer awaited.
    const isOver = (): boolean => task.failures !== failures || !this.#running.has(task);
    handling.then(
      () => isOver() || this.#end(task),
      (error: unknown) => isOver() || this.#fail(task, error),
    );
  }

  #enter(task: PartitionTask): void {
    if (this.#running.has(task)) return;
    this.#running.add(task);
    task.work.running++;
  }

  #leave(task: PartitionTask): void {
    if (this.#running.delete(task)) task.work.left();
  }

  #end(task: PartitionTask): void {
    const { work } = task;
    const next = work.end(task);
    if (next !== undefined) this.#ready.push(next);
    this.#leave(task);
    this.list(work);
    this.#fill();
  }

  #fail(task: PartitionTask, error: unknown): void {
    const { tries, backoff, cluster } = this.#options;
    const { work } = task;
    task.failures++;
    work.occupy(task);
    if (work.isStopped) return this.#leave(task);
    if (task.failures >= tries || !this.#isWorthwhile(error)) return void this.#bury(task, error);
    task.detach();
    task.renew();
    work.waiting.add(task);
    work.heldBackBytes += task.sizeBytes;
    const waitMs = backoffMs(task.failures, backoff, cluster.random);
    task.timer = cluster.clock.schedule(waitMs, () => {
      work.waiting.delete(task);
      work.heldBackBytes -= task.sizeBytes;
      this.#ready.push(task);
      this.list(work);
      this.#fill();
    });
    this.#leave(task);
    this.#fill();
  }

  #isWorthwhile(error: unknown): boolean {
    try {
      return this.#options.isWorthwhile(error);
    } catch (failure) {
      this.#options.failed(failure);
      return true;
    }
  }

  async #bury(task: PartitionTask, error: unknown): Promise<void> {
    // Until it is written, the partition must not go to another member.
    this.#enter(task);
    task.sinceMs = Number.POSITIVE_INFINITY;
    try {
      await this.#options.bury(task, { error, deliveryCount: task.failures });
      this.#end(task);
    } catch (failure) {
      this.#leave(task);
      // The next member to have the partition handles the record again.
      if (!task.work.isStopped) this.#options.failed(failure);
    }
  }

  /** Gives up handlers that take too long. */
  #watch(): void {
    if (this.#watching !== undefined) return;
    const { timeoutMs, cluster } = this.#options;
    const [oldest] = this.#running;
    const dueMs = (oldest?.sinceMs ?? 0) + timeoutMs - cluster.clock.monotonic();
    const waitMs = Number.isFinite(dueMs) ? dueMs : timeoutMs;
    this.#watching = cluster.clock.schedule(waitMs, () => {
      this.#watching = undefined;
      this.#giveUp();
      if (this.#running.size > 0) this.#watch();
    });
  }

  #giveUp(): void {
    const { timeoutMs, cluster } = this.#options;
    const beforeMs = cluster.clock.monotonic() - timeoutMs;
    for (const task of [...this.#running]) {
      if (task.sinceMs > beforeMs) continue;
      const what = `The handler timed out after ${timeoutMs} ms`;
      const late = new DOMException(what, "TimeoutError");
      task.abort(late);
      this.#fail(task, late);
    }
  }
}
