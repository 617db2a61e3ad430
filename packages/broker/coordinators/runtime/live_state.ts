// The state of a coordinator from loading until it is dropped. Commands and timers are decided on
// the newest version; queries are answered from the committed one.

import { type Clock, reason, wallTime } from "@odradek/base";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../replica/replica.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import type { Driver } from "../driver.ts";
import type { Fold, FoldTypes, TimerChange } from "../fold.ts";
import { DeferredCalls } from "./deferred_calls.ts";
import { Effects } from "./effects.ts";
import { KeyedTimers } from "./keyed_timers.ts";
import type { LoadedState } from "./loading.ts";
import { appendRefusal } from "../refusals.ts";
import type { Metadata } from "./metadata.ts";
import type { CoordinatorSettings } from "./settings.ts";
import { type Release, Versions } from "./versions.ts";
import { NOBODY, type WaitingCalls } from "./waiting_calls.ts";
import { ShardWriter } from "./writer.ts";

export interface LiveStateOptions<T extends FoldTypes> {
  readonly fold: Fold<T>;
  readonly driver: Driver<T>;
  readonly partition: Replica;
  readonly leaderEpoch: () => number;
  readonly settings: () => CoordinatorSettings<T["settings"]>;
  readonly metadata: Metadata;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  readonly calls: WaitingCalls<object>;
  /** Aborts when the state is dropped. */
  readonly signal: AbortSignal;
  /** An append has failed, so that the state may differ from the log and must be dropped. */
  readonly failed: (error: unknown) => void;
}

/** Pause before a timer's command is decided again that the log has not taken. */
const RETRY_MS = 500;

export class LiveState<T extends FoldTypes> {
  readonly #options: LiveStateOptions<T>;
  readonly #timers: KeyedTimers<T["command"]>;
  readonly #deferred: DeferredCalls<T["command"]>;
  readonly #writer: ShardWriter;
  readonly #effects: Effects<T>;
  readonly #versions: Versions<T["state"], object, T["effect"]>;
  /** The log's end offset when it was loaded. */
  readonly #loadedEndOffset: number;
  /** Everything below this offset is known to be committed. */
  #committedEndOffset: number;
  #next: T["state"];

  constructor(options: LiveStateOptions<T>, loaded: LoadedState<T["state"]>) {
    const { state, committed, endOffset } = loaded;
    const { partition, clock, signal } = options;
    this.#options = options;
    this.#timers = new KeyedTimers(clock, (key, command) => this.#fire(key, command));
    this.#deferred = new DeferredCalls(clock, (command, call) => this.#resume(command, call));
    const cancelAll = (): void => {
      this.#timers.cancelAll();
      this.#deferred.cancelAll();
    };
    signal.addEventListener("abort", cancelAll, { once: true });
    this.#writer = new ShardWriter({
      ...options,
      committed: (offset) => this.#commitTo(offset),
      late: (offset) => this.#giveUp(offset),
    }, endOffset);
    this.#effects = new Effects({ ...options, decide: (command) => this.decide(command) });
    const isCommitted = partition.highWatermark >= endOffset;
    this.#next = state;
    this.#loadedEndOffset = endOffset;
    this.#committedEndOffset = isCommitted ? endOffset : 0;
    this.#versions = new Versions(isCommitted ? state : committed);
    if (isCommitted) return;
    this.#versions.take(endOffset, { state, replies: [], effects: [] }, true);
    void this.#writer.follow(endOffset);
  }

  /** The state after all decisions. */
  get next(): T["state"] {
    return this.#next;
  }

  get committed(): T["state"] {
    return this.#versions.committed;
  }

  /** Whether everything that was loaded is known to be committed. */
  get isCurrent(): boolean {
    return this.#committedEndOffset >= this.#loadedEndOffset;
  }

  /** Decides a command. Throws Refusal if the fold or the log refuses; then nothing has changed. */
  decide(command: T["command"], call = NOBODY): void {
    const { fold, clock, metadata, settings } = this.#options;
    const writer = this.#writer;
    const { now, clockHistory } = wallTime(clock);
    const decision = fold.decide(this.#next, command, {
      now,
      clockHistory,
      call,
      nextOffset: writer.endOffset,
      image: metadata.newest,
      settings: settings().decisions,
    });
    if (decision.deferral !== undefined) return this.#deferred.add(call, decision.deferral);
    const { state, records, timers, mayBeSplit, transaction } = decision;
    const isAppended = records.length > 0;
    if (isAppended) {
      const terms = { timestamp: now, mayBeSplit, transaction };
      writer.write(records.map((one) => fold.encode(one)), terms);
    }
    this.#next = state;
    for (const change of timers) this.#plan(change);
    this.#release(this.#versions.take(writer.endOffset, decision, isAppended));
    if (decision.resumes !== undefined) this.#deferred.resume(decision.resumes);
  }

  /** Writes the end of a transaction, which its own coordinator has decided. Throws as `decide`. */
  endTransaction(marker: TransactionMarker, call: number): void {
    this.#writer.end(marker);
    this.#next = this.#options.fold.applyEnd(this.#next, marker);
    const ended = { state: this.#next, replies: [{ call, body: {} }], effects: [] };
    this.#release(this.#versions.take(this.#writer.endOffset, ended, true));
  }

  /** Resolves when all decisions so far are committed; false: the state was dropped. */
  settled(): Promise<boolean> {
    return this.#writer.follow(this.#writer.endOffset);
  }

  #commitTo(endOffset: number): void {
    this.#committedEndOffset = Math.max(this.#committedEndOffset, endOffset);
    this.#release(this.#versions.commitTo(endOffset));
  }

  #release({ replies, effects }: Release<object, T["effect"]>): void {
    this.#options.calls.reply(replies);
    if (effects.length > 0) this.#effects.begin(effects);
  }

  #giveUp(endOffset: number): void {
    const refusal = appendRefusal(new Refusal("REQUEST_TIMED_OUT"));
    this.#options.calls.refuse(this.#versions.giveUp(endOffset), refusal);
  }

  #plan({ key, due }: TimerChange<T["command"]>): void {
    if (due === undefined) this.#timers.cancel(key);
    else this.#timers.set(key, due.afterMs, due.command);
  }

  #resume(command: T["command"], call: number): void {
    const { signal, calls } = this.#options;
    try {
      if (!signal.aborted) this.decide(command, call);
    } catch (error) {
      calls.refuse([call], error);
    }
  }

  #fire(key: string, command: T["command"]): void {
    const { signal, warn } = this.#options;
    try {
      this.decide(command);
    } catch (error) {
      if (signal.aborted) return;
      if (error instanceof Refusal) this.#timers.set(key, RETRY_MS, command);
      else warn(`Bug in a timer of a coordinator: ${reason(error)}`, error);
    }
  }
}
