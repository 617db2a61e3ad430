// Decides up to which offset a log may confirm its records, and starts the syncs that this needs.
//
// | the log has          | an append is confirmed                                               |
// |----------------------|----------------------------------------------------------------------|
// | a journal            | after the journal's next commit; a large one after its segment's sync |
// | `flush.messages` = n | after a sync, if n records are unsynced                              |
// | `flush.ms`           | at once; a sync follows within that time                             |
// | none of them         | at once                                                              |

import type { Clock, Fault, Timer } from "@odradek/base";
import type { CommitWindow } from "./journal/commit_window.ts";
import type { SegmentAppend } from "./journal/frames.ts";
import { Generation, type GenerationEvents, type JournaledLog } from "./journal/generation.ts";
import type { Journal } from "./journal/journal.ts";

/** From this size on, a second copy in the journal costs more than a sync of the segment. */
const OWN_SYNC_BYTES = 128 * 1024;

/** The owner of a log, which serves the requests that wait for it. */
export interface ConfirmationListener {
  /** Called when `confirmedOffset` may have advanced. */
  logSynced(): void;
  /** Called when a sync has failed, so that the log confirms nothing more. */
  logFailed(fault: Fault): void;
}

/** Returns this thread's journal in a log directory. */
export type JournalOf = (logDirectory: string) => Journal;

/** The part of `LogCore` that its confirmation uses. */
interface ConfirmedLog extends JournaledLog {
  readonly clock: Clock;
  readonly config: { readonly flushMessages: number; readonly flushMs: number };
  readonly journalOf: JournalOf | undefined;
  readonly listener: ConfirmationListener | undefined;
  readonly confirmedOffset: number;
}

/** Whether the node or the topic requires any syncs. */
export function hasFlushPolicy({ journalOf, config }: ConfirmedLog): boolean {
  const isSet = Math.min(config.flushMs, config.flushMessages) < Number.MAX_SAFE_INTEGER;
  return isSet || journalOf !== undefined;
}

/** Whether unsynced records must not be confirmed. */
export function isSyncAwaited({ journalOf, config, durability, endOffset }: ConfirmedLog): boolean {
  return journalOf !== undefined || endOffset - durability.recoveryPoint >= config.flushMessages;
}

/** A log creates this when it first needs it, because most logs of a large node are idle. */
export class Confirmation implements GenerationEvents {
  readonly #core: ConfirmedLog;
  #generation: Generation | undefined;
  /** Generations that get no more entries, but whose files may still exist. */
  #ending: readonly Generation[] = [];
  /** Whether `sync` has work in progress. */
  #isSyncing = false;
  #change: PromiseWithResolvers<void> | undefined;
  #timer: Timer | undefined;

  constructor(core: ConfirmedLog) {
    this.#core = core;
  }

  /** Records below this offset survive a power loss. */
  get durableOffset(): number {
    return Math.max(this.#core.durability.recoveryPoint, this.#generation?.durableOffset ?? 0);
  }

  /** Whether no commit or sync is pending. */
  get isIdle(): boolean {
    const isCommitted = !this.#generation || this.durableOffset >= this.#core.endOffset;
    return isCommitted && !this.#isSyncing;
  }

  /** Undefined if no journal has valid entries of the log. */
  get generationId(): string | undefined {
    return this.#generation?.isUnusable === false ? this.#generation.id : undefined;
  }

  get commitWindow(): CommitWindow | undefined {
    return this.#generation?.commitWindow;
  }

  /** Continues what the log's previous thread has begun. */
  resume(generationId: string | undefined): void {
    const { journalOf, config } = this.#core;
    if (generationId !== undefined) this.#generation = this.#begin(generationId);
    if (journalOf === undefined && config.flushMs < Number.MAX_SAFE_INTEGER) this.#flushIn(0);
  }

  /** Called after an append has moved the end of the log from `startOffset`. */
  appended(append: SegmentAppend, startOffset: number): void {
    const { journalOf, config } = this.#core;
    if (journalOf === undefined) {
      if (config.flushMs < Number.MAX_SAFE_INTEGER) this.#flushIn(config.flushMs);
    } else if (append.sizeBytes < OWN_SYNC_BYTES) {
      if (this.#generation?.isUnusable ?? true) this.#generation = this.#begin();
      this.#generation?.add(append, startOffset);
    }
    this.sync();
  }

  /** Starts the sync that unconfirmed records need, unless a commit or a sync is pending. */
  sync(): void {
    const core = this.#core;
    const { durability } = core;
    if (this.#isSyncing || core.confirmedOffset >= core.endOffset) return;
    if (durability.failure !== undefined) return;
    const generation = this.#generation;
    if (generation === undefined || generation.needsOwnSync) this.#watch(durability.flush());
    else if (generation.needsNames) this.#watch(durability.flushNames());
  }

  /** Resolves when all records that the log has now are confirmed. Rejects with its failure. */
  async untilConfirmed(): Promise<void> {
    const core = this.#core;
    const { endOffset } = core;
    while (core.confirmedOffset < Math.min(endOffset, core.endOffset)) {
      core.durability.check();
      this.sync();
      this.#change ??= Promise.withResolvers();
      await this.#change.promise;
    }
  }

  /** Must precede any change of a segment's bytes. Later appends begin a new generation. */
  async endGeneration(): Promise<void> {
    if (this.#generation !== undefined) this.#ending = [...this.#ending, this.#generation];
    this.#generation = undefined;
    for (const generation of this.#ending) {
      await generation.end();
      this.#ending = this.#ending.filter((one) => one !== generation);
    }
  }

  /** Called when the log has moved to another directory, and left its generation file behind. */
  relocated(): void {
    this.#generation = undefined;
  }

  changed(): void {
    const { durability, listener } = this.#core;
    if (durability.failure !== undefined) return this.failed(durability.failure);
    this.#wake();
    listener?.logSynced();
    this.sync();
  }

  failed(error: unknown): void {
    const failure = this.#core.durability.fail(error);
    this.#wake();
    this.#core.listener?.logFailed(failure);
  }

  /** Cancels the sync that `flush.ms` has scheduled. */
  stop(): void {
    this.#timer?.cancel();
  }

  #wake(): void {
    this.#change?.resolve();
    this.#change = undefined;
  }

  #begin(id?: string): Generation | undefined {
    const { journalOf, directory } = this.#core;
    const journal = journalOf?.(directory.slice(0, directory.lastIndexOf("/")));
    return journal && new Generation(this.#core, { journal, events: this, id });
  }

  #watch(syncing: Promise<void>): void {
    this.#isSyncing = true;
    syncing.then(
      () => {
        this.#isSyncing = false;
        this.#generation?.synced();
        this.changed();
      },
      (error: unknown) => this.failed(error),
    );
  }

  #flushIn(ms: number): void {
    const { clock, durability } = this.#core;
    this.#timer ??= clock.schedule(ms, () => {
      this.#timer = undefined;
      const isBehind = durability.recoveryPoint < this.#core.endOffset;
      if (!isBehind || durability.failure !== undefined) return;
      durability.flush().catch((error: unknown) => this.failed(error));
    });
  }
}
