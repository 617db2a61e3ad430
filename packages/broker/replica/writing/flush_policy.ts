// Decides when appended records are synced, and what the answer waits for. Kafka leaves syncs to
// the system, because replication protects the records. A topic or the node can ask for more.
//
// | asked for by               | the append is answered                            |
// |----------------------------|---------------------------------------------------|
// | default                    | at once                                           |
// | `flush.messages` = n       | after a sync, if n records are not synced         |
// | `flush.ms`                 | at once; a sync follows within that time          |
// | `odradek.fsync=always`     | after a sync                                      |
// | `odradek.fsync=group:<ms>` | after a sync that all appends of so many ms share |
//
// While responses wait for a sync, the leader's high watermark waits too. Otherwise a consumer
// could read a record that a power loss removes, and would skip the next one with that offset.

import { type Clock, Fault, sleep, type Timer } from "@odradek/base";
import type { PartitionLog } from "@odradek/log";
import type { FsyncPolicy } from "@odradek/metadata/configs/mod";

/** Whether the topic or the node asks for syncs at all. */
export function isAskedFor({ flushMessages, flushMs }: FlushConfig, fsync: FsyncPolicy): boolean {
  return fsync.kind !== "kafka" || flushMs < NEVER_MS || flushMessages < Number.MAX_SAFE_INTEGER;
}

/** Whether a response would have to wait for the records that are not synced yet. */
export function isSyncAwaited(log: PartitionLog, fsync: FsyncPolicy): boolean {
  return fsync.kind === "kafka" ? log.isFlushDue : log.recoveryPoint < log.endOffset;
}

export interface FlushOptions {
  readonly fsync: FsyncPolicy;
  readonly clock: Clock;
  /** Called after each successful sync, before the responses that waited for it. */
  readonly synced: () => void;
}

type FlushConfig = Pick<PartitionLog["config"], "flushMessages" | "flushMs">;

export class FlushPolicy {
  readonly #log: PartitionLog;
  readonly #fsync: FsyncPolicy;
  readonly #clock: Clock;
  readonly #synced: () => void;
  /** The number of unfinished calls of `#flush`. */
  #flushes = 0;
  #timer: Timer | undefined;
  #group: Promise<void> | undefined;

  constructor(log: PartitionLog, { fsync, clock, synced }: FlushOptions) {
    this.#log = log;
    this.#fsync = fsync;
    this.#clock = clock;
    this.#synced = synced;
  }

  /** Returns a sync that the answer to an append up to `endOffset` has to wait for, if any. */
  after(endOffset: number): Promise<void> | undefined {
    if (this.#log.recoveryPoint >= endOffset) return undefined;
    if (this.#fsync.kind === "always" || this.#log.isFlushDue) return this.#flush();
    if (this.#fsync.kind === "group") return this.#flushTogether(this.#fsync.ms);
    this.#flushLater();
    return undefined;
  }

  /** Starts the sync that the high watermark waits for, unless one is pending already. */
  ensureSync(): void {
    if (this.isSyncing) return;
    this.after(this.#log.endOffset)?.catch(ignoreFault);
  }

  /** Whether a sync is in progress, or appends wait for a group sync. */
  get isSyncing(): boolean {
    return this.#flushes > 0 || this.#group !== undefined;
  }

  /** Starts a sync that the previous owner of the log had only scheduled. */
  resume(): void {
    const isScheduled = this.#log.config.flushMs < NEVER_MS;
    if (isScheduled && this.#log.recoveryPoint < this.#log.endOffset) {
      this.#flush().catch(ignoreFault);
    }
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async #flush(): Promise<void> {
    this.#flushes++;
    try {
      await this.#log.flush();
    } finally {
      this.#flushes--;
    }
    this.#synced();
  }

  #flushTogether(ms: number): Promise<void> {
    this.#group ??= sleep(this.#clock, ms).then(() => {
      this.#group = undefined;
      return this.#flush();
    });
    return this.#group;
  }

  #flushLater(): void {
    const { flushMs } = this.#log.config;
    if (flushMs >= NEVER_MS || this.#timer !== undefined) return;
    this.#timer = this.#clock.schedule(flushMs, () => {
      this.#timer = undefined;
      this.#flush().catch(ignoreFault);
    });
  }
}

/** The log keeps the failure of a sync, and the next append throws it. */
function ignoreFault(error: unknown): void {
  if (!(error instanceof Fault)) throw error;
}

/** The value of `flush.ms` that stands for no syncs. */
const NEVER_MS = Number.MAX_SAFE_INTEGER;
