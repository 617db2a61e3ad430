// A stored timer per key.

import { Rejected, type Serde } from "@odradek/client";
import {
  type NoStates,
  OPERATOR,
  type KeyedState,
  type States,
  type OperatorStep,
  type StreamHandler,
} from "../engine/state.ts";
import { checkTimestamp } from "../engine/input.ts";
import { onlyRowOf } from "../storage/row.ts";
import {
  checkArgument,
  checkFields,
  FUNCTION,
  NAME,
  oneOf,
  optional,
  SERDE,
  STATES,
} from "./arguments.ts";

export interface TimerEvent<K> {
  readonly key: K;
  /** The time that the timer was set to. */
  readonly timestamp: number;
  /** The current stream time, or for a wall timer the wall clock. */
  readonly now: number;
  /** Sets the timer again, to a later time. Over 1,000 missed intervals are skipped. */
  readonly reschedule: (timestamp: number) => void;
}

export interface TimerOptions<K, S extends States<K>> {
  /** The key serde of the topics whose handlers use the timer. Default: `text`. */
  readonly key?: Serde<K, never>;
  /** Whether it follows the task's stream time or the wall clock. Default: "event". */
  readonly time?: "event" | "wall";
  /** The state that `onFire` uses. */
  readonly state?: S;
  readonly onFire: StreamHandler<TimerEvent<K>, S>;
}

export interface TimerHandle {
  /** The epoch ms at which the key's timer fires, if it is set. */
  readonly get: () => number | undefined;
  /** Replaces the key's timer. Throws Rejected if the record has no key. */
  readonly set: (timestamp: number) => void;
  readonly delete: () => void;
}

export type KeyedTimer<K> = KeyedState<K, TimerHandle, number | undefined>;

/** A backlog replays missed intervals, but one wrong timestamp must not cause millions. */
const MISSED_INTERVALS_MAX = 1000;

/** Declares a timer. Timers fire between records, in the order of time and key. */
export function timer<K = string, S extends States<K> = NoStates>(
  name: string,
  options: TimerOptions<K, S>,
): KeyedTimer<NoInfer<K>> {
  checkArgument("timer name", name, NAME);
  checkFields("timer()", options, {
    key: optional(SERDE),
    time: optional(oneOf("event", "wall")),
    state: optional(STATES),
    onFire: FUNCTION,
  });
  const set = (step: OperatorStep, timestamp: number): void => {
    checkTimestamp(timestamp);
    const entry = { value: "", timestamp, due: timestamp, fires: true };
    step.storeOf(operator).write(onlyRowOf(step.requireKey(operator)), entry);
  };
  const operator: KeyedTimer<K>[typeof OPERATOR] = {
    name,
    kind: "timer",
    clock: options.time === "wall" ? "wall" : "task",
    delay: options.time === "wall" ? undefined : { name, ms: 0 },
    uses: options.state,
    bind: (step) => ({
      get: () =>
        step.key === null ? undefined : step.storeOf(operator).get(onlyRowOf(step.key))?.due,
      set: (timestamp) => set(step, timestamp),
      delete() {
        if (step.key !== null) step.storeOf(operator).write(onlyRowOf(step.key), undefined);
      },
    }),
    expired(step, { entry: { timestamp } }) {
      const now = step.timeOf(operator);
      const reschedule = (next: number): void => {
        if (!(next > timestamp)) {
          throw new Rejected(`Cannot reschedule "${name}" to ${next}: expected over ${timestamp}`);
        }
        const missed = Math.floor((now - next) / (next - timestamp));
        if (!(missed > MISSED_INTERVALS_MAX)) return set(step, next);
        step.drop(operator, "missed_intervals");
        set(step, next + missed * (next - timestamp));
      };
      step.emit(
        options.onFire,
        { key: step.decodeKey() as K, timestamp, now, reschedule },
        options.state,
      );
    },
    query: ([row]) => Promise.resolve(row?.entry.due),
  };
  return { name, key: options.key, [OPERATOR]: operator };
}
