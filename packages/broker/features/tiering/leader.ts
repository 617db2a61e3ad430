// Schedules the work of a tiered partition's leader, for one leader epoch. A pass confirms the
// manifest, then alternates retention and uploads until nothing is due. DeleteRecords runs beside
// it, so that it does not wait for an upload. Nothing else in the broker waits for either.

import { Fault, sleep, type Timer } from "@odradek/base";
import { partitionDirectoryName, TaskCancelled } from "@odradek/log";
import { Malformed } from "@odradek/protocol/wire/malformed";
import type { RemoteLogState } from "@odradek/tiered/contract";
import { backoffMs, StoreFault, type TieringContext } from "./context.ts";
import { type LedPartition, ManifestWriter, type WriterHandover } from "./manifest_writer.ts";

export interface TierLeaderOptions extends LedPartition {
  /** Present if the replica serves only after its log was checked against the store. */
  readonly beginServing: (() => void) | undefined;
  /** Applies local retention. */
  readonly retain: () => Promise<void>;
}

/** A leader's problems between two reactors, so that a move does not hide them. */
export interface TierLeaderHandover {
  readonly writer: WriterHandover;
  readonly storeError: string | undefined;
  /** A duration, because each reactor has its own monotonic clock. */
  readonly fencedForMs: number | undefined;
  readonly lockout: string | undefined;
  readonly loggedHalt: string | undefined;
}

/** A successor can fence this leader shortly before the metadata of its election arrives. */
const FENCED_GRACE_MS = 10_000;

export class TierLeader {
  readonly leaderEpoch: number;
  storeError: string | undefined;
  readonly #context: TieringContext;
  readonly #options: TierLeaderOptions;
  readonly #stopping = new AbortController();
  readonly #writer: ManifestWriter;
  /** The DeleteRecords requests that wait. */
  readonly #deletions = new Set<{ readonly offset: number }>();
  #isDeleting = false;
  #isServing: boolean;
  #isRunning = false;
  #isWoken = false;
  #failures = 0;
  #retry: Timer | undefined;
  #fencedAtMs: number | undefined;
  /** Why this leader cannot write to the store: it is fenced, or the store is read-only. */
  #lockout: string | undefined;
  #loggedHalt: string | undefined;

  constructor(context: TieringContext, options: TierLeaderOptions) {
    this.#context = context;
    this.#options = options;
    this.leaderEpoch = options.leadership.leaderEpoch;
    this.#isServing = options.beginServing === undefined;
    this.#writer = new ManifestWriter(context, options, this.#stopping.signal);
  }

  get state(): RemoteLogState | undefined {
    return this.#writer.state;
  }

  get readError(): string | undefined {
    return this.#writer.readError;
  }

  get haltReason(): string | undefined {
    return this.#lockout ?? this.#writer.conflict;
  }

  get isDeleting(): boolean {
    return this.#isDeleting || this.#deletions.size > 0;
  }

  handOver(): TierLeaderHandover {
    const nowMs = this.#context.clock.monotonic();
    return {
      writer: this.#writer.handOver(),
      storeError: this.storeError,
      fencedForMs: this.#fencedAtMs === undefined ? undefined : nowMs - this.#fencedAtMs,
      lockout: this.#lockout,
      loggedHalt: this.#loggedHalt,
    };
  }

  /** Must be called in the turn that has created this leader. */
  resume({ writer, storeError, fencedForMs, lockout, loggedHalt }: TierLeaderHandover): void {
    const nowMs = this.#context.clock.monotonic();
    this.#writer.resume(writer);
    this.storeError = storeError;
    this.#fencedAtMs = fencedForMs === undefined ? undefined : nowMs - fencedForMs;
    this.#lockout = lockout;
    this.#loggedHalt = loggedHalt;
  }

  /** Starts a pass, or another one after the current. A backoff is not cut short. */
  wake(): void {
    this.#isWoken = true;
    if (!this.#isRunning && this.#retry === undefined) void this.#run();
  }

  /** As `ReplicaTiering.requestStart`. */
  requestStart(offset: number): () => void {
    const deletion = { offset };
    this.#deletions.add(deletion);
    if (!this.#isDeleting) void this.#deleteRecords();
    return () => void this.#deletions.delete(deletion);
  }

  /** Ignores the results of calls in flight. The storage thread keeps its writer. */
  stop(): void {
    this.#stopping.abort(new TaskCancelled("the leadership has ended on this reactor"));
    this.#retry?.cancel();
  }

  resign(): void {
    this.stop();
    void this.#context.storage.resign(this.#options.leadership);
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    let isDone = true;
    this.#isRunning = true;
    while (isDone && this.#isWoken && !signal.aborted) {
      this.#isWoken = false;
      isDone = await this.#pass().catch((error: unknown) => this.#failed(error));
    }
    this.#isRunning = false;
    if (signal.aborted) return;
    this.#logHalt();
    if (isDone) {
      this.#failures = 0;
      return;
    }
    this.#retry = this.#context.clock.schedule(backoffMs(this.#failures++), () => {
      this.#retry = undefined;
      this.wake();
    });
  }

  /** Resolves with false if the pass must be repeated soon. */
  async #pass(): Promise<boolean> {
    const { partition, beginServing, retain } = this.#options;
    const writer = this.#writer;
    if (!this.#isServing) {
      await writer.restore(this.#lockout === undefined);
      this.#stopping.signal.throwIfAborted();
      this.#isServing = true;
      beginServing?.();
    }
    const { startOffset } = await writer.confirm();
    this.#lockout = undefined;
    for (let hasUploaded = true; hasUploaded;) {
      await writer.expire();
      await retain();
      hasUploaded = await writer.uploadNext();
      this.storeError = undefined;
    }
    // A new leader's high watermark, which limits its log start offset, can be behind for a moment.
    return writer.conflict !== undefined || partition.log.logStartOffset >= startOffset;
  }

  async #deleteRecords(): Promise<void> {
    const { signal } = this.#stopping;
    const wanted = (): number => Math.max(-1, ...[...this.#deletions].map(({ offset }) => offset));
    this.#isDeleting = true;
    for (let done = -1, failures = 0; wanted() > done && !signal.aborted;) {
      const offset = wanted();
      try {
        await this.#writer.deleteRecords(offset);
        done = offset;
      } catch (error) {
        this.#failed(error);
        // It rejects only if the signal aborts.
        await sleep(this.#context.clock, backoffMs(failures++), signal).catch(() => undefined);
      }
    }
    this.#isDeleting = false;
    this.wake();
  }

  /** Returns whether the next attempt can wait for the task interval. */
  #failed(error: unknown): boolean {
    if (!(error instanceof Fault || error instanceof Malformed)) throw error;
    if (this.#stopping.signal.aborted || error instanceof TaskCancelled) return false;
    const { logger, failed } = this.#context;
    const { partition } = this.#options;
    const name = partitionDirectoryName(partition);
    // The storage thread logs its own failures.
    if (this.storeError === undefined && !(this.#isServing && error instanceof StoreFault)) {
      const effect = this.#isServing
        ? `Cannot tier ${name}`
        : `Leader ${name} may lack records, and is unavailable until it has read tiered storage`;
      logger.warn(`${effect}: ${error.message}`);
    }
    this.storeError = error.message;
    if (error instanceof StoreFault) return this.#storeFailed(error);
    if (error instanceof Fault) failed(partition, error);
    return false;
  }

  #storeFailed({ failure, message }: StoreFault): boolean {
    const { clock, damaged } = this.#context;
    if (failure === "source corrupt") {
      damaged(this.#options.partition);
      return true;
    }
    if (failure !== "fenced" && failure !== "read only") return false;
    this.#options.tier.revoke();
    if (failure === "fenced") {
      this.#fencedAtMs ??= clock.monotonic();
      if (clock.monotonic() - this.#fencedAtMs < FENCED_GRACE_MS) return false;
    }
    this.#lockout = message;
    return this.#isServing;
  }

  #logHalt(): void {
    const { haltReason } = this;
    if (haltReason === this.#loggedHalt) return;
    this.#loggedHalt = haltReason;
    const { logger } = this.#context;
    const subject = `Tiering of ${partitionDirectoryName(this.#options.partition)}`;
    if (haltReason === undefined) logger.info(`${subject} has resumed`);
    else logger.error(`${subject} is halted: ${haltReason}. See docs/recover/tiered_storage.md`);
  }
}
