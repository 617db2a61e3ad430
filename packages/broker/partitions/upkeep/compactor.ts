// Compacts the logs of a reactor's partitions, as many at a time as the node permits. Each pass
// gives every log that is due one round, the dirtiest first, so a busy log starves no other.
//
// A damaged log causes one warning, and is skipped until it is repaired. After any other failure,
// such as a full disk, the log is retried with a backoff.

import { type Clock, Fault, type Jobs, reason } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { within } from "@odradek/base/async/deadline";
import { type CompactionRange, type CompactionShare, TaskCancelled } from "@odradek/log";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { Slices } from "../../calls/slices.ts";
import { isExhausted, scratchVolumeOf } from "../../directories/free_space.ts";
import type { Replica } from "../../replica/replica.ts";
import { applyRetention, closeOverdue, isCleanupHeld } from "../../replica/writing/removal.ts";

export interface CompactorOptions {
  readonly jobs: Jobs;
  readonly clock: Clock;
  /** Returns the current configuration. */
  readonly config: () => ResolvedConfig;
  /** Limits the compactions of all reactors of the node together. */
  readonly share: CompactionShare;
  readonly warn: (message: string, error: unknown) => void;
  /** Called when a log has turned out to be damaged. */
  readonly damaged?: ((partition: Replica) => void) | undefined;
  /** Called for any other fault. */
  readonly failed: (partition: Replica, fault: Fault) => void;
  /** Whether a log must not be compacted now. */
  readonly isPaused?: (partition: Replica) => boolean;
  readonly isUnderReplicated?: (partition: Replica) => boolean;
  /** Writes the checkpoint files, before the first round of a log. */
  readonly checkpoint?: (partition: Replica) => Promise<void>;
}

export interface CompactionTotals {
  /** The number of rounds, by outcome. */
  compactionsCompleted: number;
  compactionsCancelled: number;
  compactionsFailed: number;
  /** The duration of the last completed round. */
  lastCompactionMs: number;
  /** The largest `CompactionRange.overdueMs` of the last search for due logs. */
  compactionOverdueMs: number;
  /** The time since the last search or round began. */
  sinceCompactionRunMs: number;
  /** The logs whose last round has failed or whose volume is full, and their dirty bytes. */
  uncleanableLogs: number;
  uncleanableBytes: number;
}

interface DueLog extends CompactionRange {
  readonly partition: Replica;
}

const BACKOFF_MS_MIN = 1000;
/** Consecutive failures double a log's backoff up to this multiple of `log.cleaner.backoff.ms`. */
const BACKOFF_FACTOR_MAX = 16;
/** A replica that has just caught up can still lose its unflushed records. */
const EXPIRY_GRACE_MS_MAX = 3_600_000;

export class Compactor {
  readonly #counts = {
    compactionsCompleted: 0,
    compactionsCancelled: 0,
    compactionsFailed: 0,
    lastCompactionMs: 0,
    compactionOverdueMs: 0,
  };
  readonly #uncleanable = new Set<Replica>();
  #lastRunMs: number;
  readonly #options: CompactorOptions;
  readonly #running = new Map<Replica, Promise<void>>();
  /** `untilMs` is monotonic, and Infinity for a damaged log. */
  readonly #backoffs = new WeakMap<Replica, { untilMs: number; retries: number }>();
  /** The monotonic time at which each partition was last seen under-replicated. */
  readonly #underReplicatedMs = new WeakMap<Replica, number>();

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#lastRunMs = options.clock.monotonic();
    this.configured();
  }

  get totals(): CompactionTotals {
    this.#pruneUncleanable();
    let uncleanableBytes = 0;
    for (const { log, lastStableOffset } of this.#uncleanable) {
      uncleanableBytes += log.dirtyPart(lastStableOffset)?.dirtyBytes ?? 0;
    }
    return {
      ...this.#counts,
      sinceCompactionRunMs: this.#options.clock.monotonic() - this.#lastRunMs,
      uncleanableLogs: this.#uncleanable.size,
      uncleanableBytes,
    };
  }

  #pruneUncleanable(): void {
    for (const one of this.#uncleanable) {
      if (one.isGone || one.log.config.compaction === undefined) this.#uncleanable.delete(one);
    }
  }

  /** Called when the configuration may have changed. Applies to rounds in progress too. */
  configured(): void {
    const { config, share } = this.#options;
    share.bytesPerSecondMax = config().value("log.cleaner.io.max.bytes.per.second");
    if (this.#threadsMax > 0) return;
    for (const { log } of this.#running.keys()) {
      void log.tasks.cancel("log.cleaner.threads is 0", "compaction");
    }
  }

  get #threadsMax(): number {
    return this.#options.config().value("log.cleaner.threads");
  }

  get #backoffMs(): number {
    return Math.max(BACKOFF_MS_MIN, this.#options.config().value("log.cleaner.backoff.ms"));
  }

  /** Settles when no log is due any more, or the signal has aborted. */
  async compactAll(partitions: () => Iterable<Replica>, signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted && this.#threadsMax > 0) {
        const due = await this.#findDue(partitions(), signal);
        if (due.length > 0) await this.#pass(due, signal);
        else if (this.#running.size > 0) await this.#waitForRound();
        else return;
      }
    } finally {
      await Promise.all(this.#running.values());
    }
  }

  async #pass(due: readonly DueLog[], signal: AbortSignal): Promise<void> {
    const { clock, share } = this.#options;
    const startMs = clock.monotonic();
    const turn = { threadsMax: () => this.#threadsMax, clock, signal };
    for (const { partition, isExpiryOnly } of due) {
      if (signal.aborted || this.#threadsMax === 0) return;
      const round = share.take(() => this.#round(partition, signal), turn);
      this.#running.set(
        partition,
        round.then(() => void this.#running.delete(partition)),
      );
      while (this.#running.size >= Math.max(1, this.#threadsMax)) await this.#waitForRound();
      // After a restart all logs are due for expiry, which must not delay the dirty ones.
      if (isExpiryOnly && clock.monotonic() - startMs > this.#backoffMs) return;
    }
  }

  /** Waits until a round ends, but no longer than the backoff. */
  async #waitForRound(): Promise<void> {
    await within(this.#options.clock, this.#backoffMs, Promise.race(this.#running.values()));
  }

  async #round(partition: Replica, signal: AbortSignal): Promise<void> {
    // The replica may have changed while it waited for its turn.
    if (!this.#isEligible(partition)) return;
    const { jobs, share, clock } = this.#options;
    const startMs = (this.#lastRunMs = clock.monotonic());
    const volume = scratchVolumeOf(partition.directory);
    const checkpoint = () => this.#checkpoint(partition);
    const suspendsExpiry = this.#suspendsExpiry(partition);
    const context = { jobs, signal, share, volume, checkpoint, suspendsExpiry };
    try {
      if (await partition.log.compact(cleanableEnd(partition), context)) {
        this.#counts.compactionsCompleted++;
        this.#counts.lastCompactionMs = clock.monotonic() - startMs;
      }
      this.#backoffs.delete(partition);
      this.#uncleanable.delete(partition);
      // Retention skips a log during its rounds, which may follow each other without a break.
      await applyRetention(partition);
    } catch (error) {
      this.#handle(partition, error);
    }
  }

  async #checkpoint(partition: Replica): Promise<void> {
    await this.#options.checkpoint?.(partition).catch((error: unknown) => {
      // The disk that has failed may be another one, and is offline already.
      throw new Fault("process", reason(error), { cause: error });
    });
  }

  /** Returns the logs that are due, the dirtiest first. */
  async #findDue(partitions: Iterable<Replica>, signal: AbortSignal): Promise<DueLog[]> {
    const slices = new Slices(this.#options.clock, signal);
    const due: DueLog[] = [];
    this.#lastRunMs = this.#options.clock.monotonic();
    this.#pruneUncleanable();
    for (const partition of partitions) {
      if (partition.log.config.compaction !== undefined && isExhausted(partition.directory)) {
        this.#uncleanable.add(partition);
      }
      if (!this.#isEligible(partition) || this.#running.has(partition)) continue;
      try {
        await closeOverdue(partition);
        const range = await partition.log.compactionRange(cleanableEnd(partition));
        const isSuspended = this.#suspendsExpiry(partition) && range?.isExpiryOnly;
        if (range !== undefined && !isSuspended) due.push({ ...range, partition });
        else this.#uncleanable.delete(partition);
      } catch (error) {
        if (!partition.isGone) this.#handle(partition, error);
      }
      if (slices.isOverAfterStep) await slices.pause();
    }
    this.#counts.compactionOverdueMs = due.reduce((most, one) => Math.max(most, one.overdueMs), 0);
    return due.sort((a, b) => b.dirtyRatio - a.dirtyRatio);
  }

  /** Followers wait too, because each may become the leader before the other replica returns. */
  #suspendsExpiry(partition: Replica): boolean {
    const { clock, isUnderReplicated } = this.#options;
    const nowMs = clock.monotonic();
    if (isUnderReplicated?.(partition)) this.#underReplicatedMs.set(partition, nowMs);
    const graceMs = Math.min(partition.config.deleteRetentionMs, EXPIRY_GRACE_MS_MAX);
    return nowMs - (this.#underReplicatedMs.get(partition) ?? -Infinity) <= graceMs;
  }

  #isEligible(partition: Replica): boolean {
    const { clock, isPaused } = this.#options;
    if (partition.log.config.compaction === undefined || partition.isGone) return false;
    if (isCleanupHeld(partition, clock)) return false;
    // Compaction needs free space before it releases any.
    if (isExhausted(partition.directory) || isPaused?.(partition) === true) return false;
    const backoff = this.#backoffs.get(partition);
    return backoff === undefined || clock.monotonic() >= backoff.untilMs;
  }

  #handle(partition: Replica, error: unknown): void {
    if (!(error instanceof Fault)) throw error;
    const { clock, warn, failed, damaged } = this.#options;
    const isCancelled = error instanceof TaskCancelled;
    const previous = isCancelled ? undefined : this.#backoffs.get(partition);
    const retries = previous === undefined ? 0 : previous.retries + 1;
    const factor = exponentialBackoff(retries, 1, BACKOFF_FACTOR_MAX);
    const backoffMs = error.kind === "corrupt" ? Infinity : factor * this.#backoffMs;
    this.#backoffs.set(partition, { untilMs: clock.monotonic() + backoffMs, retries });
    this.#counts[isCancelled ? "compactionsCancelled" : "compactionsFailed"]++;
    if (isCancelled) return;
    this.#uncleanable.add(partition);
    if (error.kind !== "corrupt") return failed(partition, error);
    damaged?.(partition);
    const name = `${partition.topic}-${partition.partition}`;
    warn(`Compaction of partition ${name} has stopped: ${reason(error)}`, error);
  }
}

function cleanableEnd({ lastStableOffset, compactionLimit }: Replica): number {
  return Math.min(lastStableOffset, compactionLimit);
}
