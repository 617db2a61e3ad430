// Maintains all partitions of a reactor at intervals: removes expired segments, forgets producers
// that were idle for too long, and compacts logs. Pauses between partitions, so that the thread can
// serve requests meanwhile.

import { type Clock, Fault, type Jobs, reason, sleep } from "@odradek/base";
import { CompactionShare } from "@odradek/log";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import type { ReplicaFeature } from "../../replica/feature.ts";
import type { Replica } from "../../replica/replica.ts";
import { applyRetention, isCleanupHeld } from "../../replica/writing/removal.ts";
import { type CompactionTotals, Compactor } from "./compactor.ts";
import type { Partitions } from "../partitions.ts";
import { Slices } from "../../calls/slices.ts";

export interface UpkeepOptions {
  readonly partitions: Partitions;
  /** Runs the compactions. */
  readonly jobs: Jobs;
  /** Absent if there is no other reactor. */
  readonly compactionShare?: CompactionShare | undefined;
  /** Called when compaction has met damage in a log. */
  readonly damaged?: (partition: Replica) => void;
  /** As in `CompactorOptions`. */
  readonly checkpoint?: (partition: Replica) => Promise<void>;
  /** Returns the current configuration. */
  readonly config: () => ResolvedConfig;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
}

/** The configuration keys of the intervals. */
type Interval =
  | "log.retention.check.interval.ms"
  | "producer.id.expiration.check.interval.ms"
  | "log.cleaner.backoff.ms";

/** Work on one partition. Returns undefined if there is nothing to wait for. */
type Work = (one: Replica) => Promise<void> | undefined;

/** The first round comes at the latest after so long. */
const FIRST_MS_MAX = 30_000;
/** A shorter interval would leave the thread no time for other work. */
const INTERVAL_MS_MIN = 100;
/** How often retention checks for a full volume, and how often it runs while one is full. */
const FULL_CHECK_MS = 5000;
const FULL_INTERVAL_MS = 2000;

export class Upkeep implements ReplicaFeature {
  readonly #options: UpkeepOptions;
  readonly #stopping = new AbortController();
  readonly #loops: Promise<void>[];
  readonly #compactor: Compactor;

  constructor(options: UpkeepOptions) {
    this.#options = options;
    const { config, partitions, clock } = options;
    const compactor = new Compactor({
      ...options,
      share: options.compactionShare ?? new CompactionShare(),
      failed: (partition, fault) => partitions.failed(partition, fault, "maintenance"),
      isPaused: (partition) => partitions.moves.has(partition),
      isUnderReplicated: (partition) => partitions.isUnderReplicated(partition),
    });
    this.#compactor = compactor;
    this.#loops = [
      this.#each("log.retention.check.interval.ms", (one) => {
        // A tiered log removes only uploaded segments here. Its leader checks the hold.
        const isHeld = one.tiering === undefined && isCleanupHeld(one, clock);
        return isHeld ? undefined : applyRetention(one);
      }),
      this.#each("producer.id.expiration.check.interval.ms", ({ log }) => {
        log.expireProducers(config().value("producer.id.expiration.ms"));
        return undefined;
      }),
      this.#atIntervals("log.cleaner.backoff.ms", async () => {
        await compactor.compactAll(() => partitions.all(), this.#stopping.signal);
      }),
    ];
  }

  get totals(): CompactionTotals {
    return this.#compactor.totals;
  }

  /** Called when the configuration may have changed. */
  metadataChanged(): void {
    this.#compactor.configured();
  }

  /** Resolves when nothing is under way any more. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Fault("in use", "The broker is stopping"));
    await Promise.all(this.#loops);
  }

  #each(interval: Interval, work: Work): Promise<void> {
    const { partitions, clock } = this.#options;
    return this.#atIntervals(interval, async () => {
      const slices = new Slices(clock, this.#stopping.signal);
      for (const partition of partitions.all()) {
        if (this.#stopping.signal.aborted) return;
        // Most partitions need no work, and no wait.
        const working = this.#attempt(partition, work);
        if (working !== undefined) await working;
        if (slices.isOverAfterStep) await slices.pause();
      }
    });
  }

  async #atIntervals(interval: Interval, work: () => Promise<void>): Promise<void> {
    const { config } = this.#options;
    const intervalMs = (): number => Math.max(INTERVAL_MS_MIN, config().value(interval));
    const { signal } = this.#stopping;
    try {
      await this.#wait(interval, Math.min(intervalMs(), FIRST_MS_MAX));
      for (;;) {
        await work();
        await this.#wait(interval, intervalMs());
      }
    } catch (error) {
      if (error !== signal.reason) throw error;
    }
  }

  /** Waits for the next round. A full volume shortens the wait of retention. */
  async #wait(interval: Interval, ms: number): Promise<void> {
    const { clock, partitions } = this.#options;
    const { signal } = this.#stopping;
    if (interval !== "log.retention.check.interval.ms") return await sleep(clock, ms, signal);
    for (let leftMs = ms; leftMs > 0; leftMs -= FULL_CHECK_MS) {
      const stepMs = partitions.hasFullDirectory ? FULL_INTERVAL_MS : FULL_CHECK_MS;
      await sleep(clock, Math.min(leftMs, stepMs), signal);
      if (stepMs === FULL_INTERVAL_MS || partitions.hasFullDirectory) return;
    }
  }

  #attempt(partition: Replica, work: Work): Promise<void> | undefined {
    try {
      return work(partition)?.catch((error: unknown) => this.#failed(partition, error));
    } catch (error) {
      this.#failed(partition, error);
      return undefined;
    }
  }

  #failed(partition: Replica, error: unknown): void {
    if (!(error instanceof Fault)) throw error;
    const { partitions, warn } = this.#options;
    const name = `${partition.topic}-${partition.partition}`;
    const message = `Cannot maintain the log of ${name}: ${reason(error)}`;
    const fault = new Fault(error.kind, message, { cause: error });
    if (fault.kind === "corrupt") warn(message, fault);
    else partitions.failed(partition, fault, "maintenance");
  }
}
