// One life of a consumer, from `run` until it stops or crashes: it joins its group, has messages
// handled, and joins again whenever the group rebalances. After an error it tries again for a
// while.

import { keyOf, sleep, type TopicPartition } from "@odradek/base";
import type { GroupOffset } from "@odradek/client/internal";
import { KafkaJSError } from "../errors/errors.ts";
import { CONSUMER_EVENTS } from "../events/names.ts";
import type { TopicPartitions } from "../types/offsets.ts";
import type { ConsumerMember } from "./membership/consumer_member.ts";
import { isForgotten, isRebalancing, mustJoinAfter } from "./membership/rejoining.ts";
import { AssignedProgress, type PartitionProgress } from "./offsets/partition_progress.ts";
import { startsOf } from "./offsets/starts.ts";
import type { PauseSelection } from "./paused_partitions.ts";
import { type GroupRunOptions, isolationLevelOf, openReading, type Reading } from "./reading.ts";
import { Tries } from "./tries.ts";

/** How soon a member that waits for its next try notices that it has to join again. */
const LOOK_MS = 1000;

const nothing = (): void => undefined;

export class GroupRun {
  readonly #options: GroupRunOptions;
  readonly #stopping = new AbortController();
  /** The partitions of the last assignment, also while the member joins again. */
  #assigned: readonly TopicPartition[] = [];
  /** The partitions that it has now. */
  readonly #progress = new AssignedProgress();
  readonly #tries: Tries;
  /** How often it has begun to read. */
  #joins = 0;
  /** Sought while the member joins. */
  readonly #soughtEarly = new Map<string, number>();
  /** The partition count of each topic when this run first saw it. */
  readonly #firstCounts = new Map<string, number>();
  #reading: Reading | undefined;
  #consuming: Promise<void> = Promise.resolve();
  #pausing: Disposable | undefined;

  constructor(options: GroupRunOptions) {
    this.#options = options;
    const { retry, ports } = options.session;
    this.#tries = new Tries(retry, ports.random);
  }

  get isRunning(): boolean {
    return !this.#stopping.signal.aborted;
  }

  /** Joins the group. Rejects with what has failed permanently. */
  async start(): Promise<void> {
    const { session } = this.#options;
    await session.connect();
    if (!this.isRunning) return;
    session.events.emit(CONSUMER_EVENTS.CONNECT);
    const reading = openReading(this.#options, {
      progress: this.#progress,
      pause: (which) => this.#pauseOne(which),
      stopping: this.#stopping.signal,
    });
    this.#reading = reading;
    this.#applyPauses();
    try {
      await this.#join(reading);
    } catch (error) {
      // It has joined and cannot learn where to begin. `consume` tries that again, as after a
      // rebalance.
      if (error instanceof KafkaJSError) throw error;
    }
  }

  /** Handles messages until `stop`. Rejects with what has failed permanently. */
  consume(): Promise<void> {
    const reading = this.#reading;
    if (reading === undefined) return Promise.resolve();
    const consuming = this.#consume(reading);
    this.#consuming = consuming.catch(nothing);
    return consuming;
  }

  /** Resolves when the handlers have ended, and the member has left its group. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    const reading = this.#reading;
    if (reading === undefined) return;
    const { reader, commits, member, fetcher, deafen } = reading;
    reader.interrupt();
    await this.#consuming;
    // If that fails, the next member handles a few messages again.
    await commits.beforeLeaving().catch(nothing);
    deafen();
    this.#reading = undefined;
    await member.leave();
    fetcher.close();
  }

  seek(which: TopicPartition, offset: number): void {
    const progress = this.#progress.get(which);
    if (progress !== undefined) this.#reading?.reader.seek(progress, offset);
    // A partition of another member is none of its business, nor is it when it comes here later.
    else if (this.#reading?.member.mustJoin !== false) this.#soughtEarly.set(keyOf(which), offset);
  }

  pause(selections: readonly PauseSelection[]): void {
    for (const one of selections) this.#options.paused.pause(one);
    this.#applyPauses();
  }

  resume(selections: readonly PauseSelection[]): void {
    for (const one of selections) this.#options.paused.resume(one);
    this.#applyPauses();
  }

  /** Those that it reads nothing of. */
  get paused(): TopicPartitions[] {
    const { paused } = this.#options;
    const some = this.#assigned.filter((one) => paused.has(one.topic, one.partition));
    return [...Map.groupBy(some, ({ topic }) => topic)].map(([topic, those]) => ({
      topic,
      partitions: those.map(({ partition }) => partition).sort((a, b) => a - b),
    }));
  }

  /** Handlers may commit until they have ended. Does nothing once the member leaves its group. */
  async commit(offsets: readonly GroupOffset[]): Promise<void> {
    await this.#reading?.commits.commit(offsets);
  }

  async #consume(reading: Reading): Promise<void> {
    const { reader, member, commits } = reading;
    while (this.isRunning) {
      let isReading = false;
      try {
        if (member.mustJoin) await this.#rejoin(reading);
        isReading = true;
        await reader.read();
      } catch (error) {
        if (!this.isRunning) return;
        // Whatever a handler has thrown, it may have to do with the rebalance.
        if (isReading && member.summons !== undefined) continue;
        if (mustJoinAfter(error)) {
          member.rejoin();
          continue;
        }
        await commits.all().catch(nothing);
        const joining = { of: "joins", at: this.#joins };
        const { of, at } = (isReading ? reader.failed : undefined) ?? joining;
        await this.#rest(member, this.#tries.pauseAfter(error, of, at));
      }
    }
  }

  /** Waits before the next try. The member stays in its group. */
  async #rest(member: ConsumerMember, ms: number): Promise<void> {
    const { clock } = this.#options.session.ports;
    const { signal } = this.#stopping;
    const endMs = clock.monotonic() + ms;
    for (let nowMs = clock.monotonic(); nowMs < endMs; nowMs = clock.monotonic()) {
      if (!this.isRunning || member.summons !== undefined) return;
      if (nowMs >= member.idleDueMs) member.heartbeat().catch(nothing);
      await sleep(clock, Math.min(endMs - nowMs, LOOK_MS), signal).catch(nothing);
    }
  }

  async #rejoin(reading: Reading): Promise<void> {
    const { logger, session } = this.#options;
    const { member, commits, reader } = reading;
    const { summons, place } = member;
    if (isForgotten(summons)) {
      logger.error("The coordinator no longer knows this member; rejoining the group", place);
    } else {
      await commits.beforeLeaving().catch(nothing);
      if (isRebalancing(summons)) {
        logger.warn("The group is rebalancing; rejoining", place);
        session.events.emit(CONSUMER_EVENTS.REBALANCING, place);
      }
    }
    reader.clear();
    // A later commit could set back those that get the partitions.
    this.#progress.clear();
    await this.#join(reading);
  }

  async #join(reading: Reading): Promise<void> {
    const { session, terms } = this.#options;
    const { member, reader } = reading;
    const { signal } = this.#stopping;
    this.#noteCounts();
    const assigned = await member.join(signal);
    const starts = await startsOf(assigned, {
      cluster: session.cluster,
      coordinator: member.coordinator,
      isolationLevel: isolationLevelOf(terms),
      resetOf: (which) => this.#resetOf(which),
      signal,
    });
    this.#noteCounts();
    this.#assigned = assigned;
    for (const { start, leaderEpoch, isNew, ...which } of starts) {
      const next = typeof start === "number" ? start : undefined;
      const progress = this.#progress.add(which, { next, isNew });
      reader.begin(progress, start, leaderEpoch);
      const sought = this.#soughtEarly.get(keyOf(which));
      if (sought !== undefined) reader.seek(progress, sought);
    }
    this.#soughtEarly.clear();
    this.#joins++;
    member.begun();
  }

  #noteCounts(): void {
    for (const [name, { partitions }] of this.#options.session.cluster.view.topics) {
      if (!this.#firstCounts.has(name)) this.#firstCounts.set(name, partitions.length);
    }
  }

  /** All messages of a partition that was added during the run are new, so none is skipped. */
  #resetOf({ topic, partition }: TopicPartition): "earliest" | "latest" {
    const isAdded = partition >= (this.#firstCounts.get(topic) ?? Number.POSITIVE_INFINITY);
    return isAdded || this.#options.topics.get(topic) === true ? "earliest" : "latest";
  }

  #applyPauses(): void {
    const { paused } = this.#options;
    const before = this.#pausing;
    const rule = (which: TopicPartition) => paused.has(which.topic, which.partition);
    this.#pausing = paused.isEmpty ? undefined : this.#reading?.fetcher.pause(rule);
    // Whatever the new rule lets pass can be handed out now.
    before?.[Symbol.dispose]();
  }

  #pauseOne({ topic, partition }: PartitionProgress): () => void {
    const selection = [{ topic, partitions: [partition] }];
    this.pause(selection);
    return () => this.resume(selection);
  }
}
