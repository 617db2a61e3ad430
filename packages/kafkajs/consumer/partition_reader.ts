// Reads the partitions of a member, and gives what is fetched to handlers: of several partitions at
// the same time if the program wants that, of each in order. More is fetched meanwhile.

import { keyOf } from "@odradek/base";
import type { Chunk, Fetcher, StartOffset } from "@odradek/client/internal";
import type { Handle, HandlingParts } from "./handling/handling.ts";
import type { PartitionProgress } from "./offsets/partition_progress.ts";
import { unpackOwn } from "./records/own_codec.ts";

export interface IdleWork {
  /** Monotonic ms. */
  readonly dueMs: number;
  run(nowMs: number): Promise<void>;
}

export interface PartitionReaderOptions extends HandlingParts {
  readonly fetcher: Fetcher;
  /** Undefined: the program has no handler, and reads nothing. */
  readonly handle: Handle | undefined;
  readonly concurrency: number;
  /** Aborts when the consumer stops. */
  readonly signal: AbortSignal;
  /** What is to be done now and then while there is nothing to handle. */
  readonly idleWork: IdleWork;
}

export interface ReadingFailure {
  readonly error: unknown;
  /** A partition, or what else has failed. */
  readonly of: string;
  /** How far that was. Another failure at the same place is another try. */
  readonly at: number;
}

/** The pause of a handler that has taken nothing: it may wait for something else. */
const UNTAKEN_MS = 10;
/** The longest that handlers which never wait keep timers and requests from their turn. */
const TURN_MS_MAX = 20;

export class PartitionReader {
  readonly #options: PartitionReaderOptions;
  /** What handlers have left of their chunks. Whatever is behind it waits in the fetcher. */
  readonly #rests = new Map<PartitionProgress, Chunk>();
  #isRestNext = false;
  /** Monotonic ms before which no rest is handed out. */
  #restsDueMs = 0;
  /** Sought by name: their offsets are committed as soon as they are known. */
  readonly #unplaced = new Set<PartitionProgress>();
  #busyCount = 0;
  /** What has ended the handlers' work. */
  #failure: ReadingFailure | undefined;
  #turnMs = 0;
  /** Called when a handler has ended. */
  #freed: () => void = () => undefined;

  constructor(options: PartitionReaderOptions) {
    this.#options = options;
  }

  /** What has ended the handlers' work since `read` was called; undefined: nothing has. */
  get failed(): ReadingFailure | undefined {
    return this.#failure;
  }

  /** Begins with a partition that the member got. `start`: the offset of the group, or a name. */
  begin(progress: PartitionProgress, start: StartOffset, leaderEpoch: number): void {
    const { fetcher, handle } = this.#options;
    if (handle !== undefined) fetcher.assign(progress, start, leaderEpoch);
  }

  /** Reads a partition on elsewhere, as soon as no handler works on it. */
  seek(progress: PartitionProgress, offset: number): void {
    if (progress.isBusy) progress.sought = offset;
    else this.#moveTo(progress, offset);
  }

  /** Ends waiting, since there is something else to be done. */
  interrupt(): void {
    this.#options.fetcher.interrupt();
    this.#freed();
  }

  /** An error in the background ends the handlers' work. */
  fail(error: unknown, of = "", at = this.#options.member.seenMs): void {
    this.#failure ??= { error, of, at };
    this.interrupt();
  }

  /**
   * Gives messages to handlers until the consumer stops or has to join again. Rejects with what has
   * failed. No handler works any longer then.
   */
  async read(): Promise<void> {
    const { isEnding } = this.#options;
    this.#failure = undefined;
    while (!isEnding()) {
      try {
        if (!this.#takeOne() && !isEnding()) await this.#wait();
      } catch (error) {
        this.fail(error);
      }
    }
    while (this.#busyCount > 0) await this.#untilFreed();
    // Another one may have been called since.
    const failure = this.#failure as ReadingFailure | undefined;
    if (failure !== undefined) throw failure.error;
  }

  /** The member gives up its partitions. */
  clear(): void {
    const { fetcher, progress } = this.#options;
    for (const one of progress.all) fetcher.unassign(one);
    this.#rests.clear();
    this.#unplaced.clear();
  }

  /** False: there is nothing to hand out, or no free handler. */
  #takeOne(): boolean {
    const { fetcher, concurrency, progress: all, handle, clock } = this.#options;
    if (this.#busyCount >= concurrency || clock.monotonic() >= this.#turnMs) return false;
    const chunk = this.#takeNext();
    if (chunk === undefined || handle === undefined) return false;
    const progress = all.get(chunk);
    if (progress === undefined) return true;
    // Its next chunk comes when this one is handled.
    fetcher.hold(chunk);
    progress.isBusy = true;
    this.#busyCount++;
    void this.#handleAll(chunk, progress, handle);
    return true;
  }

  /** By turns: a handler that leaves the same rest again and again holds up no other partition. */
  #takeNext(): Chunk | undefined {
    this.#isRestNext = !this.#isRestNext;
    return this.#isRestNext
      ? (this.#takeRest() ?? this.#takeFetched())
      : (this.#takeFetched() ?? this.#takeRest());
  }

  #takeFetched(): Chunk | undefined {
    const { fetcher } = this.#options;
    try {
      return fetcher.take();
    } catch (error) {
      // A broker refuses the consumer, or the log is damaged. That seldom passes by itself. Where
      // it does, the partition has been fetched since.
      const { key, fetchCount } = fetcher.thrown ?? { key: "", fetchCount: 0 };
      this.fail(error, `fetches of ${key}`, fetchCount);
      return undefined;
    }
  }

  #takeRest(): Chunk | undefined {
    const { paused, clock } = this.#options;
    if (this.#rests.size === 0 || clock.monotonic() < this.#restsDueMs) return undefined;
    for (const [progress, rest] of this.#rests) {
      if (paused.has(progress.topic, progress.partition)) continue;
      this.#rests.delete(progress);
      return rest;
    }
    return undefined;
  }

  /** It begins to wait at once: nothing that happens after `#takeOne` is missed. */
  async #wait(): Promise<void> {
    const { clock, concurrency, fetcher, signal, idleWork } = this.#options;
    if (this.#busyCount >= concurrency) return await this.#untilFreed();
    const nowMs = clock.monotonic();
    if (nowMs >= this.#turnMs) {
      await new Promise<void>((resolve) => clock.soon(resolve));
      this.#turnMs = clock.monotonic() + TURN_MS_MAX;
      return;
    }
    this.#place();
    if (nowMs >= idleWork.dueMs) return await idleWork.run(nowMs);
    const areRestsDue = this.#rests.size > 0 && nowMs < this.#restsDueMs;
    const dueMs = areRestsDue ? this.#restsDueMs : Number.POSITIVE_INFINITY;
    await fetcher.wait(signal, Math.min(idleWork.dueMs, dueMs));
  }

  #untilFreed(): Promise<void> {
    return new Promise((resolve) => {
      this.#freed = resolve;
    });
  }

  async #handleAll(chunk: Chunk, progress: PartitionProgress, handle: Handle): Promise<void> {
    const { fetcher, progress: all, commits } = this.#options;
    if (progress.next === undefined) all.beginAt(progress, chunk.firstOffset);
    try {
      // The chunk is then offered again, because a pause, seek or stop may precede the response.
      if (commits.needsStart(progress)) await commits.starts();
      else await this.#handleBatches(chunk, progress, handle);
    } catch (error) {
      this.fail(error, keyOf(progress), progress.next);
    }
    commits.soon();
    progress.isBusy = false;
    this.#busyCount--;
    const { next, sought } = progress;
    if (sought !== undefined) this.#moveTo(progress, sought);
    else if (next === undefined || next === chunk.nextOffset) fetcher.letGo(chunk);
    else this.#leave(chunk, progress, next);
    this.interrupt();
  }

  async #handleBatches(chunk: Chunk, progress: PartitionProgress, handle: Handle): Promise<void> {
    const { clock, member, isEnding } = this.#options;
    const { highWatermark } = chunk;
    for await (const records of chunk.records(unpackOwn)) {
      await handle({ records, progress, highWatermark });
      const isDone = progress.next === records.nextOffset && progress.sought === undefined;
      if (isDone) {
        progress.epoch = records.leaderEpoch;
        progress.epochEnd = records.nextOffset;
      }
      // Also for handlers that take each batch in parts: others wait for a member that is silent.
      if (member.isHeartbeatDue(clock.monotonic())) await member.heartbeatInPassing();
      if (!isDone || isEnding()) break;
    }
  }

  /** Keeps the rest of a chunk, for the next handler. */
  #leave(chunk: Chunk, progress: PartitionProgress, next: number): void {
    if (next === chunk.firstOffset) {
      this.#restsDueMs = this.#options.clock.monotonic() + UNTAKEN_MS;
    }
    try {
      const isWithin = next >= chunk.firstOffset && next < chunk.nextOffset;
      if (isWithin) return void this.#rests.set(progress, chunk.from(next));
    } catch {
      // The handler has written to its messages. The next one shall get them as they were.
    }
    this.#options.fetcher.readOn(progress, next, -1);
  }

  #moveTo(progress: PartitionProgress, offset: number): void {
    const { fetcher, progress: all, commits } = this.#options;
    progress.sought = undefined;
    this.#rests.delete(progress);
    if (offset < 0) {
      progress.next = undefined;
      this.#unplaced.add(progress);
      fetcher.assign(progress, offset === -1 ? "latest" : "earliest");
    } else {
      all.moveTo(progress, offset);
      fetcher.assign(progress, offset);
      commits.soon();
    }
  }

  /** OffsetCommits positions that were sought by name, once they are known. */
  #place(): void {
    const { fetcher, progress: all, commits } = this.#options;
    for (const progress of this.#unplaced) {
      const start = progress.next ?? fetcher.startOf(progress);
      if (start === undefined) continue;
      this.#unplaced.delete(progress);
      all.moveTo(progress, start);
      commits.soon();
    }
  }
}
