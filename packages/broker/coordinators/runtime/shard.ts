// The coordinator of one partition that this broker leads. It loads a state from the partition's
// log, and then serves commands and queries until another broker leads the partition.
//
// | phase   | calls are answered with       | leaves to                                      |
// |---------|-------------------------------|------------------------------------------------|
// | loading | COORDINATOR_LOAD_IN_PROGRESS  | serving; failed if the log cannot be read      |
// | serving | what the fold decides         | loading if an append has failed                |
// | failed  | NOT_COORDINATOR               | serving, when a retry has loaded the log       |
// | closed  | NOT_COORDINATOR               |                                                |
//
// A decision is refused, without any change, if the log is known not to take its records. If an
// append fails later, the state may differ from the log: it is dropped and loaded again. Faults
// are reported to the partitions, which hand over the leadership if they persist.

import { type Clock, Fault, reason } from "@odradek/base";
import { exponentialBackoff } from "@odradek/base/async/backoff";
import { Refusal } from "@odradek/protocol/refusal";
import type { Replica } from "../../replica/replica.ts";
import type { TransactionMarker } from "../../replica/writing/transaction_marker.ts";
import { Chores } from "./chores.ts";
import type { Driver } from "../driver.ts";
import type { Fold, FoldTypes } from "../fold.ts";
import { LiveState } from "./live_state.ts";
import { load } from "./loading.ts";
import { appendRefusal } from "../refusals.ts";
import { type Metadata, MetadataPosition } from "./metadata.ts";
import type { CoordinatorSettings } from "./settings.ts";
import { WaitingCalls } from "./waiting_calls.ts";

export interface ShardOptions<T extends FoldTypes> {
  readonly fold: Fold<T>;
  readonly driver: Driver<T>;
  readonly partition: Replica;
  readonly settings: () => CoordinatorSettings<T["settings"]>;
  readonly metadata: Metadata;
  readonly clock: Clock;
  readonly warn: (message: string, error: unknown) => void;
  /** Reports a fault of the partition's log. */
  readonly logFailed?: ((partition: Replica, fault: Fault) => void) | undefined;
}

type Phase<T extends FoldTypes> =
  | { readonly name: "loading" | "failed" | "closed" }
  | { readonly name: "serving"; readonly live: LiveState<T>; readonly chores: Chores<T> };

/** The backoff before the log is loaded again. It doubles with each failed load. */
const RELOAD_MS = 1000;
const RELOAD_MS_MAX = 30_000;

export class Shard<T extends FoldTypes> {
  readonly partition: Replica;
  readonly #options: ShardOptions<T>;
  readonly #calls = new WaitingCalls<object>();
  #phase: Phase<T> = { name: "loading" };
  /** Aborts when the current state is dropped. */
  #life = new AbortController();
  #leaderEpoch: number;
  /** The number of consecutive failed loads. */
  #failedLoads = 0;
  /** The metadata whose changes are handled for good; it is kept when a state is dropped. */
  readonly #position: MetadataPosition;

  constructor(options: ShardOptions<T>) {
    this.#options = options;
    this.partition = options.partition;
    this.#leaderEpoch = options.partition.leaderEpoch;
    this.#position = new MetadataPosition(options.metadata);
    void this.#start();
  }

  /** This broker still leads the partition, perhaps in a new epoch. */
  lead(leaderEpoch: number): void {
    this.#leaderEpoch = leaderEpoch;
  }

  /** This broker does not lead the partition any more. */
  close(): void {
    if (this.#phase.name !== "closed") this.#drop("closed", new Refusal("NOT_COORDINATOR"));
  }

  /** Decides a command. Resolves with its reply when that is committed. Rejects with Refusal. */
  ask(command: T["command"]): Promise<T["reply"]> {
    return this.#calls.wait((call) => this.#live().decide(command, call));
  }

  /**
   * Writes the end of a transaction that may have records here. Resolves when that is committed.
   * Rejects with Refusal.
   */
  async endTransaction(marker: TransactionMarker): Promise<void> {
    await this.#calls.wait((call) => this.#live().endTransaction(marker, call));
  }

  /**
   * Answers a query from the committed state. Throws Refusal. A new leader does not know at once
   * that the records it has loaded are committed. Until then it refuses queries that must be
   * current, since the previous leader may have confirmed those records.
   *
   * A former leader that is cut off from the cluster responds from its old state, as Kafka's does.
   * A caller that cannot accept that uses `confirmCoordinator`.
   */
  query(query: T["query"]): T["reply"] {
    const { fold } = this.#options;
    const live = this.#live();
    if (!live.isCurrent && fold.mustBeCurrent(query)) {
      throw new Refusal("COORDINATOR_LOAD_IN_PROGRESS");
    }
    return fold.answer(live.committed, query);
  }

  /** The committed state; undefined while the coordinator does not serve. */
  get committed(): T["state"] | undefined {
    return this.#phase.name === "serving" ? this.#phase.live.committed : undefined;
  }

  /** Handles changes of the metadata in the background. */
  followMetadata(): void {
    if (this.#phase.name === "serving") void this.#phase.chores.followMetadata();
  }

  /** Throws Refusal unless the coordinator serves. */
  #live(): LiveState<T> {
    if (this.#phase.name === "serving") return this.#phase.live;
    throw new Refusal(
      this.#phase.name === "loading" ? "COORDINATOR_LOAD_IN_PROGRESS" : "NOT_COORDINATOR",
    );
  }

  async #start(): Promise<void> {
    const { signal } = this.#life;
    try {
      await this.#load(signal);
      this.#failedLoads = 0;
    } catch (error) {
      if (signal.aborted) return;
      const { partition: { topic, partition }, warn } = this.#options;
      this.#drop("failed", new Refusal("NOT_COORDINATOR"));
      warn(`Cannot load ${topic}-${partition}: ${reason(error)}`, error);
      this.#retry(error, exponentialBackoff(this.#failedLoads++, RELOAD_MS, RELOAD_MS_MAX));
    }
  }

  async #load(signal: AbortSignal): Promise<void> {
    const { fold, partition, clock, settings } = this.#options;
    const loaded = await load({
      fold,
      log: partition.log,
      highWatermark: () => partition.highWatermark,
      bytesMax: settings().loadBytes,
      clock,
      signal,
    });
    signal.throwIfAborted();
    const live = new LiveState({
      ...this.#options,
      leaderEpoch: () => this.#leaderEpoch,
      calls: this.#calls,
      signal,
      failed: (error) => this.#fail(error),
    }, loaded);
    const chores = new Chores({ ...this.#options, position: this.#position, signal }, live);
    await chores.resume();
    signal.throwIfAborted();
    this.#phase = { name: "serving", live, chores };
    void chores.repeat();
    // The metadata may have changed during loading.
    void chores.followMetadata();
  }

  /** Loads the state again after a failed append. */
  #fail(error: unknown): void {
    const { partition: { topic, partition }, warn } = this.#options;
    warn(`Cannot write to ${topic}-${partition}: ${reason(error)}`, error);
    this.#drop("loading", appendRefusal(error));
    this.#retry(error, RELOAD_MS);
  }

  /** Reports the failure, and loads the state after a backoff unless the shard has closed. */
  #retry(error: unknown, backoffMs: number): void {
    const { partition, clock, logFailed } = this.#options;
    const { signal } = this.#life;
    clock.schedule(backoffMs, () => {
      if (!signal.aborted) void this.#start();
    });
    if (error instanceof Fault) logFailed?.(partition, error);
  }

  #drop(next: "loading" | "failed" | "closed", refusal: Refusal): void {
    this.#phase = { name: next };
    this.#life.abort(refusal);
    this.#life = new AbortController();
    this.#calls.refuseAll(refusal);
  }
}
