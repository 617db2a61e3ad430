// Verifies the closed segments of a reactor's partitions in the background, one at a time and at a
// limited rate, so that damage is repaired while other replicas still have the records.
// `schedule.ts` says when a segment is due, and `segment_repairs.ts` acts on damage.

import { Fault, idKeyOf, type PartitionRef, reason, sleep, type Timer } from "@odradek/base";
import { withTimeout } from "@odradek/base/async/deadline";
import {
  type ClosedSegment,
  CompactionShare,
  type SegmentDamage,
  TaskCancelled,
} from "@odradek/log";
import { Slices } from "../../calls/slices.ts";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { DamagedSegments, type SegmentRef } from "./damaged_segments.ts";
import { FailedFetches } from "./failed_fetches.ts";
import { isDue, nextWindow } from "./schedule.ts";
import {
  describeDamage,
  type FoundDamage,
  repairSegment,
  type SegmentRepairOptions,
} from "./segment_repairs.ts";

export interface ScrubberOptions extends SegmentRepairOptions {
  /** Returns the number of reactors that share the node's rate equally. */
  readonly reactors: () => number;
  readonly warn: (message: string, error: unknown) => void;
  readonly info: (message: string) => void;
}

export interface ScrubTotals {
  readonly scrubbedBytes: number;
  /** Bytes of segments that are due and not verified yet. */
  readonly scrubPendingBytes: number;
  readonly damagedSegments: number;
  readonly unrepairedSegments: number;
  readonly segmentRepairs: number;
  readonly corruptFetches: number;
}

/** The longest time between two searches for due segments, and their least number per interval. */
const TICK_MS_MAX = 60_000;
const TICKS_MIN = 4;
/** How often a verification in progress picks up a changed rate. */
const RATE_POLL_MS = 1000;
/** The backoff after a truncation or a move has cancelled a verification. */
const RETRY_MS = 1000;
/** Batches of this size count as plausible in any topic, since its limit may have been higher. */
const BATCH_BYTES_PLAUSIBLE = 128 * 1024 * 1024;

export class Scrubber implements ReplicaFeature<number | undefined> {
  readonly failedFetches: FailedFetches;
  readonly #options: ScrubberOptions;
  readonly #stopping = new AbortController();
  readonly #damaged: DamagedSegments;
  /** Partitions whose segments are all due, because other work has met damage in them. */
  readonly #suspects = new WeakSet<Replica>();
  /** The offset at which a reader of each of these partitions is blocked by damage. */
  readonly #blocked = new Map<Replica, number>();
  readonly #rate = new CompactionShare();
  readonly #running: Promise<void>;
  /** Ends the wait for the next round. */
  #wakeUp = Promise.withResolvers<void>();
  /** For partitions from another reactor: up to when that one has verified what was due. */
  readonly #inherited = new WeakMap<Replica, number>();
  #windowEndMs: number | undefined;
  /** The start of the window whose segments are being verified; undefined between rounds. */
  #roundFromMs: number | undefined;
  #current: PartitionRef | undefined;
  #scrubbedBytes = 0;
  #pendingBytes = 0;
  #repairs = 0;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#damaged = new DamagedSegments(options.clock);
    const { clock, warn } = options;
    const suspect = (replica: Replica, offset: number) => this.suspectOffset(replica, offset);
    this.failedFetches = new FailedFetches({ clock, warn, suspect });
    this.#running = this.#run();
  }

  get totals(): ScrubTotals {
    return {
      scrubbedBytes: this.#scrubbedBytes,
      scrubPendingBytes: this.#pendingBytes,
      damagedSegments: this.#damaged.foundCount,
      unrepairedSegments: this.#damaged.unrepairedCount,
      segmentRepairs: this.#repairs,
      corruptFetches: this.failedFetches.count,
    };
  }

  /** Has all closed segments of a partition verified in the next round, unless damage is known. */
  suspect(partition: Replica): void {
    // Each failed repair reopens the log, and compaction then reports the same damage again.
    if (!this.#damaged.hasUnrepaired(partition)) this.#suspects.add(partition);
  }

  /** Has one segment verified before all that are due. An active segment is rolled first. */
  suspectOffset(partition: Replica, offset: number): void {
    if (this.#bytesPerSecond === 0) return;
    this.#blocked.set(partition, offset);
    this.#wakeUp.resolve();
  }

  /** False while a partition is being verified, or is or may be damaged. */
  isMovable(partition: Replica): boolean {
    const isCurrent = this.#current !== undefined && idKeyOf(this.#current) === idKeyOf(partition);
    const isSuspect = this.#suspects.has(partition) || this.#blocked.has(partition);
    return !isCurrent && !isSuspect && !this.#damaged.has(partition);
  }

  /** The wall clock time up to which a partition's due segments were verified, if it is known. */
  handOver(partition: Replica): number | undefined {
    return this.#inherited.get(partition) ?? this.#roundFromMs ?? this.#windowEndMs;
  }

  /** Continues the schedule of a partition from another reactor's `handOver`. */
  adopt(partition: Replica, verifiedUntilMs: number | undefined): void {
    if (verifiedUntilMs !== undefined) this.#inherited.set(partition, verifiedUntilMs);
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
    this.#wakeUp.resolve();
    await this.#running;
  }

  get #intervalMs(): number {
    return this.#options.config().value("odradek.scrub.interval.ms");
  }

  /** This reactor's share of the rate; 0 if scrubbing is off. */
  get #bytesPerSecond(): number {
    const { config, reactors } = this.#options;
    return config().value("odradek.scrub.bytes.per.second") / reactors();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      for (;;) {
        const tickMs = Math.min(TICK_MS_MAX, this.#intervalMs / TICKS_MIN);
        const recheckMs = this.#bytesPerSecond > 0 ? this.#damaged.nextDueInMs : tickMs;
        const timeoutMs = Math.ceil(Math.min(tickMs, recheckMs));
        await withTimeout(this.#wakeUp.promise, { clock: this.#options.clock, timeoutMs });
        signal.throwIfAborted();
        this.#wakeUp = Promise.withResolvers();
        if (this.#bytesPerSecond > 0) await this.#round();
        else {
          this.#windowEndMs = undefined;
          this.#blocked.clear();
        }
      }
    } catch (error) {
      if (error !== signal.reason) throw error;
    }
  }

  async #round(): Promise<void> {
    await this.#recheck();
    const replicas = [...this.#options.partitions.all()];
    const due = await this.#findDue(replicas);
    this.#pendingBytes = due.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    for (const { ref, sizeBytes } of due) {
      if (this.#bytesPerSecond === 0) break;
      if (this.#damaged.get(ref) === undefined) await this.#scrub(ref);
      this.#pendingBytes -= sizeBytes;
      await this.#recheck();
    }
    this.#pendingBytes = 0;
    this.#roundFromMs = undefined;
    for (const replica of replicas) this.#inherited.delete(replica);
  }

  async #recheck(): Promise<void> {
    for (const entry of this.#damaged.due()) {
      this.#damaged.postpone(entry, this.#intervalMs);
      await this.#scrub(entry);
    }
    for (const [partition, offset] of [...this.#blocked]) {
      await this.#scrubOffset(partition, offset);
      this.#blocked.delete(partition);
    }
  }

  async #scrubOffset(replica: Replica, offset: number): Promise<void> {
    const { topic, topicId, partition, log } = replica;
    const segment = log.segmentOf(offset);
    if (replica.isGone || segment === undefined) return;
    try {
      await replica.activity.writes.take(async () => {
        if (!replica.isGone && segment === log.segments.at(-1)) await log.roll();
      });
    } catch (error) {
      const what = `Cannot roll the damaged segment of ${topic}-${partition}`;
      return this.#options.warn(`${what}: ${reason(error)}`, error);
    }
    const ref = { topicId, partition, baseOffset: segment.baseOffset };
    if (this.#damaged.get(ref) === undefined) await this.#scrub(ref);
  }

  async #findDue(
    replicas: readonly Replica[],
  ): Promise<{ readonly ref: SegmentRef; readonly sizeBytes: number }[]> {
    const { clock, nodeId } = this.#options;
    const now = { nowMs: clock.now(), intervalMs: this.#intervalMs };
    const shared = nextWindow(this.#windowEndMs, now);
    this.#roundFromMs = shared.fromMs;
    this.#windowEndMs = shared.toMs;
    const slices = new Slices(clock, this.#stopping.signal);
    const due = [];
    for (const replica of replicas) {
      const { topicId, partition, log } = replica;
      const inheritedMs = this.#inherited.get(replica);
      const window = inheritedMs === undefined ? shared : nextWindow(inheritedMs, now);
      const isSuspect = this.#suspects.delete(replica);
      for (const { baseOffset, sizeBytes } of log.segments.slice(0, -1)) {
        if (isSuspect || isDue(`${nodeId} ${idKeyOf(replica)} ${baseOffset}`, window)) {
          due.push({ ref: { topicId, partition, baseOffset }, sizeBytes });
        }
      }
      if (slices.isOverAfterStep) await slices.pause();
    }
    return due;
  }

  async #scrub(ref: SegmentRef): Promise<void> {
    this.#current = ref;
    try {
      while ((await this.#scrubSegment(ref)) === "cancelled") {
        await sleep(this.#options.clock, RETRY_MS, this.#stopping.signal);
      }
    } finally {
      this.#current = undefined;
    }
  }

  async #scrubSegment(ref: SegmentRef): Promise<"cancelled" | undefined> {
    const { partitions, warn } = this.#options;
    const partition = partitions.get(ref.topicId, ref.partition);
    if (partition?.isGone === false) await syncClosedSegments(partition);
    // An offline replica keeps its entry until it is open again.
    if (partition?.isGone === true) return;
    const segment = partition?.log.closedSegment(ref.baseOffset);
    if (partition === undefined || segment === undefined) return void this.#damaged.remove(ref);
    if (segment.endOffset > partition.highWatermark) return;
    try {
      // A second pass rules out a transient error and a race with a change of the files.
      const damage =
        (await this.#verify(partition, segment)) && (await this.#verify(partition, segment));
      // The replica may have been deleted or taken offline meanwhile.
      if (partition.isGone) return;
      if (damage === undefined) return void this.#damaged.remove(ref);
      await this.#repair(ref, { partition, segment, damage });
    } catch (error) {
      this.#stopping.signal.throwIfAborted();
      if (error instanceof TaskCancelled) return "cancelled";
      // No error may end the reactor: after a restart the same segment would be due again. Errors
      // of a job also lose their class between threads.
      const action = this.#damaged.get(ref) === undefined ? "verify" : "repair";
      warn(`Cannot ${action} segment "${segment.path}", will retry: ${reason(error)}`, error);
    }
  }

  async #verify(partition: Replica, segment: ClosedSegment): Promise<SegmentDamage | undefined> {
    const { jobs, clock } = this.#options;
    const { signal } = this.#stopping;
    const batchBytesMax = Math.max(BATCH_BYTES_PLAUSIBLE, partition.config.messageBytesMax);
    const limits = { rate: this.#rate.memory, batchBytesMax };
    const startMs = clock.monotonic();
    const damage = await this.#withCurrentRate(() => segment.verify(limits, { jobs, signal }));
    this.#scrubbedBytes += segment.sizeBytes;
    // A job may run slightly ahead of the rate, which would add up over many small segments.
    while (damage === undefined && this.#bytesPerSecond > 0) {
      const endMs = startMs + (1000 * segment.sizeBytes) / this.#bytesPerSecond;
      const aheadMs = endMs - clock.monotonic();
      if (aheadMs <= 0) break;
      await sleep(clock, Math.min(Math.ceil(aheadMs), RATE_POLL_MS), signal);
    }
    return damage;
  }

  /** Passes rate changes to a running job, which at a low rate could take days for one segment. */
  async #withCurrentRate<T>(job: () => Promise<T>): Promise<T> {
    let timer: Timer | undefined;
    const publish = (): void => {
      // A rate of 0 becomes 1 byte per second, which pauses the job.
      this.#rate.bytesPerSecondMax = this.#bytesPerSecond;
      timer = this.#options.clock.schedule(RATE_POLL_MS, publish);
    };
    publish();
    try {
      return await job();
    } finally {
      timer?.cancel();
    }
  }

  async #repair(ref: SegmentRef, found: FoundDamage): Promise<void> {
    const { warn, info } = this.#options;
    const { partition, segment, damage } = found;
    const name = `"${segment.path}" of ${partition.topic}-${partition.partition}`;
    let entry = this.#damaged.get(ref);
    if (entry === undefined || entry.isRepaired) {
      warn(`Segment ${name} is damaged: ${describeDamage(damage)}`, undefined);
    }
    if (entry === undefined) {
      entry = this.#damaged.add(ref);
      this.#damaged.postpone(entry, this.#intervalMs);
    }
    entry.isRepaired = false;
    const outcome = await repairSegment(found, this.#options, this.#stopping.signal);
    entry.isRepaired = true;
    this.#repairs++;
    info(`Repaired segment ${name}: ${outcome}`);
  }
}

/**
 * Only synced segments can be verified. After a kill, those above the checkpointed recovery point
 * would otherwise stay unsynced until the next roll, which an idle partition never has.
 */
async function syncClosedSegments({ log }: Replica): Promise<void> {
  if (log.recoveryPoint >= (log.segments.at(-1)?.baseOffset ?? 0)) return;
  // The log keeps the failure of a sync, and the broker's upkeep acts on it.
  await log.flush().catch(() => undefined);
}
