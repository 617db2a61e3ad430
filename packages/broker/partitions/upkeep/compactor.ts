// Compacts the logs of a reactor's partitions: the dirtiest first, until none is dirty enough, and
// as many at a time as the node may. `upkeep.ts` calls it at intervals.
//
// A damaged log causes one warning, and is left out until it is repaired. A log that failed for
// another reason, such as a full disk, is tried again in the next round.

import { type Clock, Fault, type Jobs, reason, sleep } from "@odradek/base";
import type { CompactionRange, CompactionShare } from "@odradek/log";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { isExhausted } from "../writing/free_space.ts";
import type { Partition } from "../partition.ts";

export interface CompactorOptions {
  readonly jobs: Jobs;
  readonly clock: Clock;
  /** Returns the current configuration. */
  readonly config: () => ResolvedConfig;
  /** Limits the compactions of all reactors of the node together. */
  readonly share: CompactionShare;
  readonly warn: (message: string, error: unknown) => void;
  /** Called when a log has turned out to be damaged. */
  readonly damaged?: ((partition: Partition) => void) | undefined;
  /** Called when a disk has failed. */
  readonly failed: (partition: Partition, fault: Fault) => void;
  /** Whether a log must not be compacted now. */
  readonly isPaused?: (partition: Partition) => boolean;
  /** As `OfflineReplicas.using`. */
  readonly using?: <T>(partition: Partition, work: Promise<T>) => Promise<T>;
}

const LOOK_MS_MIN = 1000;

export class Compactor {
  readonly #options: CompactorOptions;
  readonly #damaged = new WeakSet<Partition>();

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.configured();
  }

  /** Called when the configuration may have changed. Applies to compactions under way too. */
  configured(): void {
    const { config, share } = this.#options;
    share.bytesPerSecondMax = config().value("log.cleaner.io.max.bytes.per.second");
  }

  get #threadsMax(): number {
    return this.#options.config().value("log.cleaner.threads");
  }

  /** Resolves when no log is dirty enough any more, or the signal has aborted. */
  async compactAll(partitions: () => Iterable<Partition>, signal: AbortSignal): Promise<void> {
    const underWay = new Map<Partition, Promise<void>>();
    /** The partitions that have failed in this round. */
    let failed = new Set<Partition>();
    while (!signal.aborted && this.#threadsMax > 0) {
      const isFull = underWay.size >= this.#threadsMax;
      const partition = isFull ? undefined : await this.#dirtiest(partitions(), (one) =>
        underWay.has(one) || failed.has(one));
      if (partition !== undefined) {
        const compacted = this.#compact(partition, signal).then((isWell) => {
          underWay.delete(partition);
          if (!isWell) failed.add(partition);
        });
        underWay.set(partition, compacted);
      } else if (underWay.size === 0) return;
      else if (await this.#isTimeToLook(underWay.values())) failed = new Set();
    }
    await Promise.all(underWay.values());
  }

  /** Waits for a compaction to end. Returns true if that takes long enough for a new round. */
  async #isTimeToLook(underWay: Iterable<Promise<void>>): Promise<boolean> {
    const { clock, config } = this.#options;
    const waiting = new AbortController();
    const lookMs = Math.max(LOOK_MS_MIN, config().value("log.cleaner.backoff.ms"));
    const late = sleep(clock, lookMs, waiting.signal).then(() => true, () => false);
    const isLate = await Promise.race([...underWay, late]);
    waiting.abort();
    return isLate === true;
  }

  /** Returns false if the compaction has failed. */
  async #compact(partition: Partition, signal: AbortSignal): Promise<boolean> {
    const { jobs, share, clock } = this.#options;
    let isWell = true;
    const work = async (): Promise<void> => {
      const done = await this.#attempt(partition, async () => {
        // The log may have changed while it waited for its turn.
        const range = await rangeOf(partition);
        if (range !== undefined) await partition.log.compact(range, { jobs, signal, share });
        return true;
      });
      isWell = done === true;
    };
    await share.take(work, { threadsMax: () => this.#threadsMax, clock, signal });
    return isWell;
  }

  async #dirtiest(
    partitions: Iterable<Partition>,
    isLeftOut: (partition: Partition) => boolean,
  ): Promise<Partition | undefined> {
    let dirtiest: Partition | undefined;
    let most = -1;
    for (const partition of partitions) {
      // Most logs are not compacted. They should not cost a promise each time.
      if (partition.log.config.compaction === undefined) continue;
      if (partition.isGone || this.#damaged.has(partition) || isLeftOut(partition)) continue;
      // Compaction needs free space before it releases any.
      if (isExhausted(partition.directory)) continue;
      const range = await this.#attempt(partition, () => rangeOf(partition));
      if (range === undefined || range.dirtyRatio <= most) continue;
      most = range.dirtyRatio;
      dirtiest = partition;
    }
    return dirtiest;
  }

  /** Returns undefined if the work has failed. */
  async #attempt<T>(partition: Partition, work: () => Promise<T>): Promise<T | undefined> {
    if (partition.isGone || this.#options.isPaused?.(partition) === true) return undefined;
    try {
      const working = work();
      return await (this.#options.using?.(partition, working) ?? working);
    } catch (error) {
      if (!(error instanceof Fault)) throw error;
      this.#failed(partition, error);
      return undefined;
    }
  }

  #failed(partition: Partition, error: Fault): void {
    const { warn, failed } = this.#options;
    if (error.kind !== "corrupt") return failed(partition, error);
    this.#damaged.add(partition);
    this.#options.damaged?.(partition);
    const name = `${partition.topic}-${partition.partition}`;
    warn(`Compaction of partition ${name} has stopped: ${reason(error)}`, error);
  }
}

/** Returns the part of the log to compact, if there is one. */
async function rangeOf(partition: Partition): Promise<CompactionRange | undefined> {
  await partition.closeOverdue();
  return await partition.log.compactionRange(partition.lastStableOffset);
}
