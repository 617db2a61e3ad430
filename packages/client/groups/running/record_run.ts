// Runs the application's handler over the records of a member. Handlers keep working while the
// member fetches, commits and rebalances. Those of a partition end before it is given up.

import { setMaxListeners } from "node:events";
import { keyOf, type Timer, type TopicPartition, unlessAborted } from "@odradek/base";
import type { Connections } from "../../cluster/connections.ts";
import type { Chunk } from "../../consumer/chunk.ts";
import type { Fetcher } from "../../consumer/fetcher.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import type { RawRecords } from "../../consumer/records/raw_records.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import { RecordError } from "../../record_error.ts";
import type { Commits } from "../commits.ts";
import type { GroupReader, RecordSink } from "../group_reading.ts";
import type { ConcurrentHandlers, Handling, StopCause } from "../handling.ts";
import type { HeldPartitions } from "../held_partitions.ts";
import type { LoopParts } from "../member_loops.ts";
import type { MemberReader } from "../member_reader.ts";
import type { GroupOffset } from "../offsets.ts";
import { writeDeadLetter } from "./dead_letter_retries.ts";
import { DeadLetterWriter } from "./dead_letter_writer.ts";
import type { HandlerFailure } from "./dead_letters.ts";
import type { Dispatcher } from "../../dispatch/dispatcher.ts";
import { PartitionTasks } from "./partition_tasks.ts";
import { type PartitionTask, PartitionWork } from "./partition_work.ts";
import type { HandlerContext } from "../../dispatch/record_task.ts";
import type { RunSettings } from "./run_options.ts";

/** How long a run that is stopping waits for the dead letters in progress. */
const DEAD_LETTER_GRACE_MS = 5000;

const ABORT_MESSAGES: Partial<Record<StopCause, string>> = {
  revoked: "The partition was revoked",
  lost: "The partition was lost",
};

export interface RecordRunOptions extends RunSettings {
  readonly cluster: Connections;
  readonly groupId: string;
  readonly rebalanceTimeoutMs: number;
  readonly events: RecordEvents;
  readonly sink: RecordSink | undefined;
  readonly isSubscribed: (topic: string) => boolean;
  /** Memory for records of a partition that have to wait. */
  readonly heldBackBytesMax: number;
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: HandlerContext) => unknown;
  readonly reader: MemberReader;
  readonly fetcher: Fetcher;
  readonly held: HeldPartitions;
  readonly handling: Handling;
  readonly commits: Commits;
  readonly commitStart: LoopParts["commitStart"];
  /** The member; undefined: only the program commits. */
  readonly member: GroupReader | undefined;
}

interface Source {
  readonly work: PartitionWork;
  readonly chunk: Chunk;
  readonly records: AsyncIterator<RawRecords>;
}

export class RecordRun implements ConcurrentHandlers {
  readonly #options: RecordRunOptions;
  readonly #tasks: PartitionTasks;
  readonly #dispatcher: Dispatcher<PartitionTask>;
  readonly #deadLetters: DeadLetterWriter | undefined;
  /** What is worked on, by partition. */
  readonly #sources = new Map<string, Source>();
  readonly #works = new Map<string, PartitionWork>();
  readonly #failing = new AbortController();
  /** Aborts when the run stops waiting for its dead letters. */
  readonly #closingDeadLetters = new AbortController();
  /** Stopped partitions whose handlers are no longer awaited, but still running. */
  #abandonedCount = 0;

  constructor(options: RecordRunOptions) {
    const { deadLetters: topic } = options;
    this.#options = options;
    // Each dead letter in progress listens to it.
    setMaxListeners(0, this.#closingDeadLetters.signal);
    this.#deadLetters =
      topic === undefined || options.sink !== undefined
        ? undefined
        : new DeadLetterWriter({
            ...options,
            topic,
            offsetsWith: (records) => this.#offsetsWith(records),
            written: (records) => {
              for (const record of records) this.#works.get(keyOf(record))?.close(record);
            },
            inDoubt: (partitions, isInDoubt) => {
              for (const { held } of this.#worksOf(partitions)) held.isInDoubt = isInDoubt;
            },
          });
    this.#tasks = new PartitionTasks({
      ...options,
      isPaused: ({ held }) => options.fetcher.isPaused(held),
      exhausted: (work) => void this.#goOn(work),
      serdeTimeoutMs: options.rebalanceTimeoutMs,
      deadLetter: (task, failure) => this.#deadLetter(task, failure),
      failed: (error) => this.#failing.abort(error),
    });
    this.#dispatcher = this.#tasks.dispatcher;
  }

  get isStuck(): boolean {
    return this.#abandonedCount > 0 || this.#dispatcher.isStuck;
  }

  /** Abandons the handlers that are still running after this time. */
  limitDrain(timeoutMs: number): void {
    this.#dispatcher.drain.limit(timeoutMs);
  }

  /** A pause has ended: records that were fetched before can be handed out. */
  resumed(): void {
    for (const work of this.#works.values()) this.#tasks.list(work);
  }

  /** Resolves when the signal has aborted, or throws what ends the run, after all handlers. */
  async run(until: AbortSignal): Promise<void> {
    const { cluster, reader, held, handling } = this.#options;
    const failing = this.#failing.signal;
    const signal = AbortSignal.any([until, failing]);
    let grace: Timer | undefined;
    const end = (): void => {
      this.#dispatcher.end();
      grace ??= cluster.clock.schedule(DEAD_LETTER_GRACE_MS, () =>
        this.#closingDeadLetters.abort(),
      );
    };
    // Synchronous handlers would otherwise process everything that is fetched.
    signal.addEventListener("abort", end, { once: true });
    this.#dispatcher.open();
    handling.handlers = this;
    held.settling = () => this.#settle();
    try {
      for (;;) await reader.next(signal);
    } catch (error) {
      if (failing.aborted) throw failing.reason;
      if (!until.aborted) throw error;
    } finally {
      signal.removeEventListener("abort", end);
      end();
      await this.stop(held.all, "drain");
      held.settling = undefined;
      handling.handlers = undefined;
      this.#dispatcher.close();
      // An unacknowledged dead letter has failed already, and its record is not committed.
      const closing = this.#deadLetters?.close() ?? Promise.resolve();
      await unlessAborted(closing, this.#closingDeadLetters.signal).catch(() => undefined);
      grace?.cancel();
    }
  }

  take(chunk: Chunk): void {
    const { fetcher, held: all, order, isSubscribed } = this.#options;
    // A partition of the previous loop's topics stays assigned until the rebalance completes.
    if (!isSubscribed(chunk.topic)) return fetcher.hold(chunk);
    const held = all.get(chunk);
    if (held === undefined) return;
    const key = keyOf(chunk);
    // Only the work that wrote a dead letter can learn its outcome.
    if (!this.#works.has(key)) held.isInDoubt = false;
    const work = this.#works.getOrInsertComputed(key, () => new PartitionWork(held, order));
    this.#sources.set(key, { work, chunk, records: chunk.records() });
    // The next chunk comes when this one is handed out.
    fetcher.hold(chunk);
    const committing = this.#options.commitStart(chunk, this.#options.sink);
    if (committing === undefined) void this.#goOn(work);
    else void committing.then(() => this.#goOn(work));
  }

  /** Hands out the next records of a chunk, or lets the next chunk come. */
  async #goOn(work: PartitionWork): Promise<void> {
    const { fetcher } = this.#options;
    const key = keyOf(work.held);
    const source = this.#sources.get(key);
    if (source === undefined || source.work !== work) return;
    try {
      const next = await source.records.next();
      if (work.isStopped) return;
      if (next.done !== true) {
        work.begin(next.value);
        return this.#tasks.list(work);
      }
      this.#sources.delete(key);
      fetcher.letGo(source.chunk);
    } catch (error) {
      this.#failing.abort(error);
    }
  }

  halt(partitions: readonly TopicPartition[], cause: StopCause): void {
    for (const which of partitions) this.#options.fetcher.hold(which);
    const works = this.#worksOf(partitions);
    for (const work of works) {
      work.isStopped = true;
      work.isLost ||= cause === "lost";
      work.isSuperseded ||= cause === "seek";
    }
    this.#dispatcher.cancelRetries(({ work }) => work.isStopped);
    const message = ABORT_MESSAGES[cause];
    if (message === undefined) return;
    const halted = new Set(works);
    this.#dispatcher.abort(({ work }) => halted.has(work), new DOMException(message, "AbortError"));
  }

  async stop(partitions: readonly TopicPartition[], cause: StopCause): Promise<void> {
    const { rebalanceTimeoutMs, timeoutMs } = this.#options;
    this.halt(partitions, cause);
    this.#dispatcher.cancelDecoding(({ work }) => work.isStopped);
    const works = this.#worksOf(partitions);
    // A handler whose signal has not aborted is entitled to its whole timeout.
    const waitMs = Math.max(rebalanceTimeoutMs, cause in ABORT_MESSAGES ? 0 : timeoutMs);
    const idle = Promise.all(works.map((work) => work.idle()));
    await this.#dispatcher.drain.wait(idle, waitMs);
    this.#settle();
    for (const work of works) {
      this.#works.delete(keyOf(work.held));
      this.#sources.delete(keyOf(work.held));
      if (work.running > 0) void this.#abandonWork(work);
    }
  }

  #worksOf(partitions: readonly TopicPartition[]): PartitionWork[] {
    return partitions.flatMap((which) => this.#works.get(keyOf(which)) ?? []);
  }

  /** Keeps the partition paused, also for later loops, until its handlers have returned. */
  async #abandonWork(work: PartitionWork): Promise<void> {
    const { fetcher, events } = this.#options;
    const { topic, partition } = work.held;
    const pause = fetcher.pause((which) => which.topic === topic && which.partition === partition);
    work.isLost = true;
    this.#abandonedCount++;
    const reason = new DOMException("The consumer has stopped waiting", "AbortError");
    this.#dispatcher.abort((task) => task.work === work, reason);
    const what = `No longer waiting for the handlers of ${topic}-${partition}`;
    events.warn("ODRADEK_STUCK", `${what}: their records will be processed again`);
    await work.idle();
    this.#abandonedCount--;
    pause[Symbol.dispose]();
  }

  /** Copies the progress of the handlers to the positions that are committed. */
  #settle(): void {
    for (const work of this.#works.values()) {
      const progressed = work.isSuperseded ? undefined : work.progress();
      if (progressed !== undefined) this.#options.held.progress(work.held, progressed);
    }
  }

  /** How far the partitions of these records are done, if they are done as well. */
  #offsetsWith(records: readonly ConsumerRecord[]): GroupOffset[] {
    return [...Map.groupBy(records, keyOf)].flatMap(([key, some]) => {
      const work = this.#works.get(key);
      const done = some.filter((record) => work?.isOpenRecord(record) === true);
      const progressed = work?.progress(new Set(done.map(({ offset }) => offset)));
      if (work === undefined || progressed === undefined) return [];
      const { topic, partition } = work.held;
      const { offset, leaderEpoch, note: metadata } = progressed;
      return [{ topic, partition, offset, leaderEpoch, metadata }];
    });
  }

  async #deadLetter({ work, record }: PartitionTask, failure: HandlerFailure): Promise<void> {
    const { error, deliveryCount } = failure;
    const { deadLetters: topic, events } = this.#options;
    const writer = this.#deadLetters;
    if (writer === undefined || topic === undefined) {
      if (error instanceof RecordError) throw error;
      const times = deliveryCount === 1 ? "once" : `${deliveryCount} times`;
      throw new RecordError(`The handler failed ${times} on`, record, error);
    }
    // The first attempt may complete after a stop, as long as the member owns the partition.
    let attempts = 0;
    const isCancelled = (): boolean => work.isLost || (work.isStopped && attempts > 0);
    await writeDeadLetter(
      { record, failure, isCancelled },
      {
        ...this.#options,
        write: (letter) => writer.write(letter).finally(() => attempts++),
        signal: this.#closingDeadLetters.signal,
      },
    );
    events.deadLettered(record, topic, error);
  }
}
