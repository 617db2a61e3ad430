// Runs a program's handler over the records of a member. Handlers work while the member reads on,
// commits and rebalances. Those at work on a partition end before it goes to another member.

import { keyOf, sleep, type TopicPartition } from "@odradek/base";
import { type Backoff, backoffMs } from "../../cluster/backoff.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { Chunk } from "../../consumer/chunk.ts";
import type { Fetcher } from "../../consumer/fetcher.ts";
import type { ConsumerRecord } from "../../consumer/record.ts";
import type { RawRecords } from "../../consumer/records/raw_records.ts";
import { RecordError } from "../../record_error.ts";
import { BrokerRefused } from "../../refused.ts";
import { TransactionError } from "../../transactions/transaction_error.ts";
import type { Commits } from "../commits.ts";
import type { GroupReader } from "../group_reading.ts";
import type { Handling } from "../handling.ts";
import type { HeldPartitions } from "../held_partitions.ts";
import type { MemberReader } from "../member_reader.ts";
import type { GroupOffset } from "../offsets.ts";
import { DeadLetterWriter } from "./dead_letter_writer.ts";
import { type DeadLetter, type HandlerFailure, withoutValue } from "./dead_letters.ts";
import { Dispatcher } from "./dispatcher.ts";
import { type PartitionTask, PartitionWork } from "./partition_work.ts";
import type { HandlerContext } from "./record_task.ts";
import type { RunSettings } from "./run_options.ts";

export interface RecordRunOptions extends RunSettings {
  readonly cluster: Connections;
  readonly groupId: string;
  /** Memory for records of a partition that have to wait. */
  readonly heldBackBytesMax: number;
  readonly decode: (record: ConsumerRecord) => unknown;
  readonly handle: (decoded: unknown, context: HandlerContext) => unknown;
  readonly reader: MemberReader;
  readonly fetcher: Fetcher;
  readonly held: HeldPartitions;
  readonly handling: Handling;
  readonly commits: Commits;
  /** The member; undefined: only the program commits. */
  readonly member: GroupReader | undefined;
}

interface Source {
  readonly work: PartitionWork;
  readonly chunk: Chunk;
  readonly records: AsyncIterator<RawRecords>;
}

export class RecordRun {
  readonly #options: RecordRunOptions;
  readonly #dispatcher: Dispatcher;
  readonly #deadLetters: DeadLetterWriter | undefined;
  /** What is worked on, by partition. */
  readonly #sources = new Map<string, Source>();
  readonly #works = new Map<string, PartitionWork>();
  readonly #failing = new AbortController();

  constructor(options: RecordRunOptions) {
    const { deadLetters: topic } = options;
    this.#options = options;
    this.#deadLetters =
      topic === undefined
        ? undefined
        : new DeadLetterWriter({
            ...options,
            topic,
            offsetsWith: (records) => this.#offsetsWith(records),
            written: (records) => {
              for (const record of records) this.#works.get(keyOf(record))?.close(record);
            },
          });
    this.#dispatcher = new Dispatcher({
      ...options,
      isPaused: ({ held }) => options.fetcher.isPaused(held),
      exhausted: (work) => void this.#goOn(work),
      bury: (task, failure) => this.#bury(task, failure),
      failed: (error) => this.#failing.abort(error),
    });
  }

  /** A pause has ended: records that were fetched before can be handed out. */
  resumed(): void {
    for (const work of this.#works.values()) this.#dispatcher.list(work);
  }

  /** Resolves when the signal has aborted, or throws what ends the run, after all handlers. */
  async run(until: AbortSignal): Promise<void> {
    const { reader, held, handling } = this.#options;
    const failing = this.#failing.signal;
    const signal = AbortSignal.any([until, failing]);
    // Handlers that return at once would else get all records that were fetched.
    signal.addEventListener("abort", () => this.#dispatcher.end(), { once: true });
    handling.stop = (partitions, reason) => this.#stop(partitions, reason);
    held.settling = () => this.#settle();
    try {
      for (;;) {
        const chunk = await reader.next(signal);
        if (chunk !== undefined) this.#take(chunk);
      }
    } catch (error) {
      if (failing.aborted) throw failing.reason;
      if (!until.aborted) throw error;
    } finally {
      await this.#stop(held.all);
      held.settling = undefined;
      this.#dispatcher.close();
      await this.#deadLetters?.close();
    }
  }

  #take(chunk: Chunk): void {
    const { fetcher, held: all, order } = this.#options;
    const held = all.get(chunk);
    if (held === undefined) return;
    const key = keyOf(chunk);
    const work = this.#works.get(key) ?? new PartitionWork(held, order);
    this.#works.set(key, work);
    this.#sources.set(key, { work, chunk, records: chunk.records() });
    // The next chunk comes when this one is handed out.
    fetcher.hold(chunk);
    void this.#goOn(work);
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
        return this.#dispatcher.list(work);
      }
      this.#sources.delete(key);
      fetcher.letGo(source.chunk);
    } catch (error) {
      this.#failing.abort(error);
    }
  }

  /** Waits until no handler works on the partitions any longer. */
  async #stop(partitions: readonly TopicPartition[], reason?: unknown): Promise<void> {
    const works = partitions.flatMap((which) => this.#works.get(keyOf(which)) ?? []);
    await Promise.all(works.map((work) => this.#dispatcher.stop(work, reason)));
    this.#settle();
    for (const { held } of works) {
      this.#works.delete(keyOf(held));
      this.#sources.delete(keyOf(held));
    }
  }

  /** Notes how far the work is done. */
  #settle(): void {
    for (const work of this.#works.values()) {
      const progressed = work.progress();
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

  async #bury({ work, record }: PartitionTask, failure: HandlerFailure): Promise<void> {
    const { error, deliveryCount } = failure;
    const deadLetters = this.#deadLetters;
    if (deadLetters === undefined) {
      if (error instanceof RecordError) throw error;
      throw new RecordError(`The handler failed ${deliveryCount} times on`, record, error);
    }
    const { clock, random } = this.#options.cluster;
    let letter: DeadLetter = { record, failure };
    for (let failures = 1; ; failures++) {
      try {
        return await deadLetters.write(letter);
      } catch (error) {
        if (work.isStopped) throw error;
        const refusal = refusalIn(error);
        if (refusal === "MESSAGE_TOO_LARGE" && letter.record.value !== null) {
          letter = withoutValue(letter);
          continue;
        }
        if (FINAL.has(refusal) || refusal.endsWith("AUTHORIZATION_FAILED")) {
          throw new RecordError("Cannot write a dead letter for", record, error);
        }
        await sleep(clock, backoffMs(failures, BURIAL_BACKOFF, random));
      }
    }
  }
}

const BURIAL_BACKOFF: Backoff = { firstMs: 100, mostMs: 1000 };

/** Kafka's name of what the brokers have refused with, if they have. */
function refusalIn(error: unknown): string {
  const refusal = error instanceof TransactionError ? error.cause : error;
  return refusal instanceof BrokerRefused ? refusal.error : "";
}

/** Refusals of dead letters that no other try would change. */
const FINAL: ReadonlySet<string> = new Set([
  "INVALID_TOPIC_EXCEPTION",
  "POLICY_VIOLATION",
  "MESSAGE_TOO_LARGE",
]);
