// The stream time of a task. Records and idleness raise its target, upstream tasks limit it, and
// each store gets a copy. A record counts only when its step is kept, so nothing is undone.

import { NEVER, type RowId, type StateRow } from "../storage/row.ts";
import type { StorePartition } from "../storage/store_partition.ts";
import { feedersOf } from "./plan.ts";
import type { Operator } from "./state.ts";

/** Its timestamp is the highest end of a closed window, which must never reopen. */
export const LAST_CLOSED: RowId = { key: "", time: -2, sequence: 0 };
/** Its timestamp is `TimedStore.ownTime`. An aggregate without this row has its own time. */
const OWN_TIME: RowId = { key: "", time: -3, sequence: 0 };
const FOLLOWS_TASK = -2;

export interface DueRow {
  readonly operator: Operator;
  readonly row: StateRow;
}

interface TimedStore {
  readonly operator: Operator;
  readonly store: StorePartition;
  /** The operators whose callbacks add to this aggregate. It stays behind their results. */
  readonly feeders: readonly Operator[];
  /** The highest timestamp that `add` was given, or FOLLOWS_TASK if the last call had none. */
  ownTime: number;
}

/** All times are epoch ms, or -1 if there is none yet. */
export class TaskClock {
  /** The highest timestamp of a record. */
  seen = -1;
  /** `seen`, plus idle time. */
  target = -1;
  /** The stream time: the target, as far as the limit has allowed. */
  time = -1;
  readonly #stores: ReadonlyMap<Operator, StorePartition>;
  readonly #timed: readonly TimedStore[];
  #limit = -1;

  constructor(stores: ReadonlyMap<Operator, StorePartition>) {
    this.#stores = stores;
    this.#timed = [...stores].flatMap(([operator, store]) => {
      if (operator.clock === "none" || operator.clock === "wall") return [];
      if (operator.clock !== "window")
        return { operator, store, feeders: [], ownTime: FOLLOWS_TASK };
      const ownTime = store.get(OWN_TIME)?.timestamp ?? store.streamTime;
      return { operator, store, feeders: feedersOf(operator, [...stores.keys()]), ownTime };
    });
  }

  /** Whether any row waits for stream time. */
  get isAwaited(): boolean {
    return this.#timed.some(({ operator }) => this.#firstDue(operator) < NEVER);
  }

  /** The time up to which all callbacks have run; undefined if no row waits for one. */
  get completedTime(): number | undefined {
    const waiting = this.#timed.filter(
      ({ operator }) => operator.delay !== undefined && this.#firstDue(operator) < NEVER,
    );
    if (waiting.length === 0) return undefined;
    const overdue = waiting.filter((one) => this.#firstDue(one.operator) <= one.store.streamTime);
    return Math.min(this.time, ...overdue.map(({ operator }) => this.#firstDue(operator) - 1));
  }

  /** The lowest timestamp that a result of the operator's stored rows can have. */
  earliestResult(operator: Operator): number {
    return this.#firstDue(operator) - (operator.delay?.ms ?? 0);
  }

  /** Sets stored times beyond `horizon` back to the last closed window. Returns their operators. */
  rewind(horizon: number, nowMs: number): Operator[] {
    const ahead = this.#timed.filter(
      (one) => Math.max(one.store.streamTime, one.ownTime) > horizon,
    );
    for (const timed of ahead) {
      const time = Math.min(timed.store.get(LAST_CLOSED)?.timestamp ?? -1, nowMs);
      timed.store.mark(LAST_CLOSED, time);
      timed.store.setTime(time);
      if (timed.ownTime !== FOLLOWS_TASK) setOwnTime(timed, time);
    }
    return ahead.map(({ operator }) => operator);
  }

  /** Continues from a commit, or else from the stores. */
  resume(committed: { readonly seen: number; readonly target: number } | undefined): void {
    const stored = this.#timed
      .filter(({ ownTime, store }) => ownTime === FOLLOWS_TASK && store.streamTime >= 0)
      .map(({ store }) => store.streamTime);
    this.seen = committed?.seen ?? -1;
    this.target = committed?.target ?? (stored.length > 0 ? Math.min(...stored) : -1);
  }

  limitTo(limit: number): void {
    this.#limit = limit;
    this.observe(-1);
  }

  /** Makes an aggregate follow the task's time. */
  attach(operator: Operator): void {
    for (const timed of this.#timed) {
      if (timed.operator !== operator || timed.ownTime === FOLLOWS_TASK) continue;
      setOwnTime(timed, FOLLOWS_TASK);
      this.observe(-1);
    }
  }

  /** Advances an aggregate's own time. `observe` applies it. */
  added(operator: Operator, timestamp: number): void {
    for (const timed of this.#timed) {
      if (timed.operator === operator) setOwnTime(timed, Math.max(timestamp, timed.ownTime));
    }
  }

  /** Adds idle time, which never takes stream time beyond the wall clock. */
  idle(elapsedMs: number, nowMs: number): void {
    const advanced = (time: number): number =>
      time < 0 ? time : Math.max(time, Math.min(time + elapsedMs, nowMs));
    this.target = advanced(this.target);
    for (const timed of this.#timed) setOwnTime(timed, advanced(timed.ownTime));
    this.observe(-1);
  }

  /** Takes the timestamp of a processed record, and updates the stores. */
  observe(timestamp: number): void {
    if (timestamp > this.seen) this.seen = timestamp;
    if (timestamp > this.target) this.target = timestamp;
    this.time = Math.max(this.time, Math.min(this.target, this.#limit));
    for (const { store, feeders, ownTime } of this.#timed) {
      let { time } = this;
      // An aggregate's own time is held back by as much as the task's.
      if (ownTime !== FOLLOWS_TASK) time += ownTime - this.target;
      for (const feeder of feeders) time = Math.min(time, this.earliestResult(feeder));
      if (time > store.streamTime) store.setTime(time);
    }
  }

  #firstDue(operator: Operator): number {
    return this.#stores.get(operator)?.earliestDue ?? NEVER;
  }
}

function setOwnTime(timed: TimedStore, ownTime: number): void {
  if (ownTime === timed.ownTime) return;
  timed.ownTime = ownTime;
  timed.store.mark(OWN_TIME, ownTime);
}
