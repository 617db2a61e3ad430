// Moves a queue's delayed jobs down the ladder, and from its end to the due topic. The workers of a
// queue divide the rungs among themselves as a consumer group.
//
// Invariant: an offset is committed, and its records are deleted, only after its jobs are written
// to their next topic or partition. A crash in between duplicates these jobs, and loses none.

import { reason, sleep, type Timer, type Uuid } from "@odradek/base";
import { within } from "@odradek/base/async/deadline";
import { deleteRecords } from "../../admin/topics.ts";
import type { Connections } from "../../cluster/connections.ts";
import type { RecordEvents } from "../../consumer/records/record_events.ts";
import type { ConsumerHealth } from "../../groups/consumer_state.ts";
import { GroupConsumer } from "../../groups/group_consumer.ts";
import type { GroupConsumerOptions } from "../../groups/options.ts";
import type { Rebalance } from "../../groups/rebalancing.ts";
import { BrokerRefused, mayRetry } from "../../refused.ts";
import { bytes } from "../../serdes/serde.ts";
import { topic } from "../../serdes/topic.ts";
import { DueTrimmer } from "./due_trimmer.ts";
import { parseJob } from "./job.ts";
import { BATCH_BYTES, type JobWriter } from "./job_writer.ts";
import { Rung, type RungJob } from "./rung.ts";
import { type QueueSetup, schedulerError } from "./setup.ts";

export interface SchedulerOptions {
  readonly cluster: Connections;
  readonly events: RecordEvents;
  readonly groupId: string;
  readonly setup: QueueSetup;
  readonly writer: JobWriter;
}

/** A crashed worker's rungs stand still for this long. */
const SESSION_TIMEOUT_MS = 10_000;
const HEARTBEAT_MS = 500;
/** A commit proves that the member owns its rungs, for much less than the session timeout. */
const OWNERSHIP_MS = 2000;
/** A rung that is resumed can wait for the fetches of the others. */
const FETCH_WAIT_MS = 200;
const COMMIT_BACKOFF_MS = 50;
const TRIM_INTERVAL_MS = 30_000;
/** A rung waits for the dead-letter topic about as patiently as for the queue's other topics. */
const LETTER_TIMEOUT_MS = 24 * 3_600_000;
/** It exceeds the rebalance after another member's crash, during which commits fail. */
const STUCK_MOVE_MS = 2 * SESSION_TIMEOUT_MS;
const CLOSE_STEP_MS_MAX = 2000;
const REBALANCE_ERRORS: ReadonlySet<string> = new Set([
  "REBALANCE_IN_PROGRESS",
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
]);

/** One membership. It ends when the delay topic is replaced, since its offsets are then void. */
export class Scheduler {
  readonly #options: SchedulerOptions;
  readonly #consumer: GroupConsumer;
  readonly #ending = new AbortController();
  /** By partition. */
  readonly #rungs = new Map<number, Rung>();
  readonly #moves = new Set<Promise<void>>();
  /** Monotonic ms at which each move in progress began, including the check of its ownership. */
  readonly #movingSinceMs = new Map<readonly RungJob[], number>();
  /** The committed offsets whose records are not deleted yet, by partition. */
  readonly #untrimmed = new Map<number, number>();
  #topicId: Uuid | undefined;
  #trimTimer: Timer | undefined;
  #failure: { readonly error: unknown } | undefined;
  /** Monotonic ms at which the last successful commit was sent. */
  #ownedMs = Number.NEGATIVE_INFINITY;
  #hasJoined = false;

  constructor(options: SchedulerOptions) {
    this.#options = options;
    const settings: GroupConsumerOptions = {
      groupId: options.setup.names.scheduler,
      ...{ sessionTimeoutMs: SESSION_TIMEOUT_MS, heartbeatMs: HEARTBEAT_MS },
      ...{ autoCommitMs: false, reset: "earliest", partitionBytesMax: BATCH_BYTES },
      maxWaitMs: FETCH_WAIT_MS,
      onRebalance: (rebalance) => this.#rebalanced(rebalance),
    };
    this.#consumer = new GroupConsumer(options.cluster, settings, {
      bytesMaxOf: ({ partition }) => this.#rungs.get(partition)?.fetchBytes,
    });
  }

  /** False at first: an empty group waits `group.initial.rebalance.delay.ms` for more members. */
  get hasJoined(): boolean {
    return (this.#hasJoined ||= this.#consumer.health === "reading");
  }

  get health(): ConsumerHealth {
    if (this.#consumer.health === "unreachable") return "unreachable";
    const beforeMs = this.#options.cluster.clock.monotonic() - STUCK_MOVE_MS;
    if (this.#movingSinceMs.values().some((ms) => ms <= beforeMs)) return "stuck";
    return this.hasJoined ? "reading" : "joining";
  }

  /** Settles when the moves in progress are committed; undefined: there is none. */
  get moving(): Promise<unknown> | undefined {
    return this.#moves.size === 0 ? undefined : Promise.allSettled(this.#moves);
  }

  /** Resolves when the signal aborts or the topic is replaced. Throws a permanent error. */
  async run(until: AbortSignal): Promise<void> {
    const { cluster, setup } = this.#options;
    const signal = AbortSignal.any([until, this.#ending.signal]);
    const delayed = topic(setup.names.delayed, { key: bytes, value: bytes });
    // One member suffices: the one that has the first rung.
    const isResponsible = (): boolean => this.#consumer.assigned.some((one) => one.partition === 0);
    const trimmer = new DueTrimmer({ ...this.#options, topic: setup.names.due, isResponsible });
    void trimmer.run(TRIM_INTERVAL_MS, signal);
    try {
      const options = { signal, maxRecords: Number.POSITIVE_INFINITY };
      for await (const batch of this.#consumer.batches(delayed, options)) {
        if (this.#isReplaced) break;
        const pause = this.#consumer.pause({ topic: batch.topic, partition: batch.partition });
        const resume = (): void => pause[Symbol.dispose]();
        const draining = this.#rungOf(batch.partition).drain(batch);
        draining.then(resume, (error: unknown) => this.#fail(error));
      }
    } catch (error) {
      this.#fail(error);
    }
    await within(cluster.clock, CLOSE_STEP_MS_MAX, this.#stopRungs([...this.#rungs.keys()]));
    this.#ending.abort();
    // The group's offsets expire a week after its last member. The log start offset then remains.
    const closing = [this.#trim(), this.#consumer.close()];
    await within(cluster.clock, CLOSE_STEP_MS_MAX, Promise.allSettled(closing));
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  get #isReplaced(): boolean {
    const { cluster, setup } = this.#options;
    const current = cluster.view.topics.get(setup.names.delayed)?.topicId;
    this.#topicId ??= current;
    return current !== undefined && current !== this.#topicId;
  }

  #fail(error: unknown): void {
    if (this.#ending.signal.aborted) return;
    this.#failure = { error: schedulerError(error, this.#options.setup.names.scheduler) };
    this.#ending.abort();
  }

  #rungOf(partition: number): Rung {
    const { cluster } = this.#options;
    const move = (jobs: readonly RungJob[], signal: AbortSignal): Promise<void> => {
      this.#movingSinceMs.set(jobs, cluster.clock.monotonic());
      return this.#move(jobs, signal).finally(() => this.#movingSinceMs.delete(jobs));
    };
    return this.#rungs.getOrInsertComputed(partition, () => new Rung({ cluster, partition, move }));
  }

  async #rebalanced({ type, partitions }: Rebalance): Promise<void> {
    const numbers = partitions.map(({ partition }) => partition);
    if (type === "revoked") return await this.#stopRungs(numbers);
    if (type === "lost") {
      const stopping = this.#stopRungs(numbers);
      this.#ownedMs = Number.NEGATIVE_INFINITY;
      return await stopping;
    }
    if (numbers.includes(0)) await this.#publishDeadLetters();
  }

  async #stopRungs(partitions: readonly number[]): Promise<void> {
    const rungs = partitions.flatMap((partition) => this.#rungs.get(partition) ?? []);
    for (const partition of partitions) this.#rungs.delete(partition);
    await Promise.all(rungs.map((rung) => rung.stop()));
  }

  /** Tools find a queue's dead-letter topic in the metadata of its scheduler's offsets. */
  async #publishDeadLetters(): Promise<void> {
    const { offset = 0 } = this.#consumer.assigned.find(({ partition }) => partition === 0) ?? {};
    const { names, deadLetters } = this.#options.setup;
    if (deadLetters === names.deadLetters) return;
    await this.#commitOnce(0, offset);
  }

  async #move(jobs: readonly RungJob[], signal: AbortSignal): Promise<void> {
    const { cluster } = this.#options;
    const { partition, offset } = (jobs[0] as RungJob).record;
    // After a pause of this process, another member may have moved the jobs already.
    const isOwner = cluster.clock.monotonic() - this.#ownedMs < OWNERSHIP_MS;
    if (!isOwner) await this.#commit(partition, offset, signal);
    if (this.#isReplaced) this.#ending.abort();
    if (signal.aborted || this.#ending.signal.aborted) return;
    const moving = (async (): Promise<void> => {
      await Promise.all(jobs.map((job) => this.#write(job, signal)));
      const next = (jobs.at(-1) as RungJob).record.offset + 1;
      await this.#commit(partition, next, signal);
      this.#untrimmed.set(partition, next);
      this.#trimTimer ??= cluster.clock.schedule(TRIM_INTERVAL_MS, () => void this.#trim());
    })();
    this.#moves.add(moving);
    await moving.finally(() => this.#moves.delete(moving));
  }

  /** A worker in another language would pass a job with an invalid time back, without end. */
  #write({ record, dueMs, problem }: RungJob, signal: AbortSignal): Promise<void> {
    const { cluster, writer } = this.#options;
    const isCancelled = (): boolean => signal.aborted;
    if (problem === undefined) return writer.advance(record, dueMs, isCancelled);
    const job = parseJob(record, { ownTopic: record.topic }, cluster.clock.now());
    const failure = { error: new Error(problem), deliveryCount: 0 };
    cluster.meter.consumerEvent("rejected", job.record.topic);
    return writer.deadLetter(
      { record: job.record, failure, isCancelled },
      { deadLetterTimeoutMs: LETTER_TIMEOUT_MS, signal, isLastDelivery: false },
    );
  }

  /** Retries until the rung stops. A revoked rung can still commit, so it has a last attempt. */
  async #commit(partition: number, offset: number, signal: AbortSignal): Promise<void> {
    for (let isLast = false; !isLast;) {
      isLast = signal.aborted;
      if (this.#isReplaced) this.#ending.abort();
      this.#ending.signal.throwIfAborted();
      if (await this.#commitOnce(partition, offset)) return;
      await sleep(this.#options.cluster.clock, COMMIT_BACKOFF_MS);
    }
    signal.throwIfAborted();
  }

  /** Returns false after a failure that passes. */
  async #commitOnce(partition: number, offset: number): Promise<boolean> {
    const { cluster, setup } = this.#options;
    const sentMs = cluster.clock.monotonic();
    const place = { topic: setup.names.delayed, partition, offset };
    try {
      await this.#consumer.commit([{ ...place, metadata: setup.deadLetters }]);
    } catch (error) {
      const isRebalance = error instanceof BrokerRefused && REBALANCE_ERRORS.has(error.error);
      if (isRebalance || mayRetry(error)) return false;
      throw error;
    }
    this.#ownedMs = sentMs;
    return true;
  }

  /** Never rejects. After a failure, the next move of a rung deletes its earlier records too. */
  async #trim(): Promise<void> {
    const { cluster, events, setup } = this.#options;
    const { delayed } = setup.names;
    const cuts = [...this.#untrimmed].map(([partition, offset]) => ({
      topic: delayed,
      partition,
      offset,
    }));
    this.#untrimmed.clear();
    this.#trimTimer?.cancel();
    this.#trimTimer = undefined;
    if (cuts.length === 0) return;
    try {
      await cluster.refresh();
      if (this.#isReplaced) return;
      const outcomes = await deleteRecords(cluster, cuts);
      for (const outcome of outcomes.values()) if (outcome instanceof Error) throw outcome;
    } catch (error) {
      if (this.#ending.signal.aborted) return;
      const what = `Cannot delete the moved jobs from topic "${delayed}"`;
      events.warn("ODRADEK_REFUSED", `${what}: ${reason(error)}`);
    }
  }
}
