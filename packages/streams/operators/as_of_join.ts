// Joins each record of a stream with the value that a table had at the record's timestamp. The
// record waits for the grace, so that the order in which the two sides arrive does not matter.
//
// A version of the table is valid from its entry's timestamp to its row's time, both inclusive.

import type { ConsumerRecord } from "@odradek/client";
import { TIMESTAMP_MAX } from "../engine/input.ts";
import { operatorsOf, type TopologyNode } from "../engine/plan.ts";
import type {
  InputHandler,
  Operator,
  OperatorStep,
  States,
  StreamHandler,
} from "../engine/state.ts";
import { type Binary, NEVER, type StateRow } from "../storage/row.ts";
import {
  checkArgument,
  checkFields,
  FUNCTION,
  integerFrom,
  NAME,
  oneOf,
  optional,
  STATES,
  TOPIC,
} from "./arguments.ts";
import { type InputTopic, packRecord, unpackRecord } from "./stored_record.ts";
import type { JoinEvent } from "./stream_join.ts";

export type AsOfJoinType = "inner" | "left";

export interface AsOfJoinOptions<K, L, R, Type extends AsOfJoinType, S extends States<K>> {
  /** The stream. */
  readonly left: InputTopic<K, L>;
  /** The topic of the table. A null value deletes a key from its timestamp on. */
  readonly right: InputTopic<NoInfer<K>, R>;
  /** Default: "inner". */
  readonly type?: Type;
  /** How long a record waits for out-of-order versions, in stream time. */
  readonly graceMs: number;
  /** How long a replaced version is kept after the grace, for a delayed stream. Default: 0. */
  readonly historyMs?: number;
  /** The state that the callbacks use. */
  readonly state?: S;
  /** Gets a record whose version may have been deleted. Default: a warning. */
  readonly onLate?: StreamHandler<NoInfer<ConsumerRecord<K, L>>, S>;
}

type AnyOptions = AsOfJoinOptions<unknown, unknown, unknown, AsOfJoinType, States>;
type AnyHandler = StreamHandler<JoinEvent<unknown, unknown, unknown, AsOfJoinType>, States>;

const RULES = {
  left: TOPIC,
  right: TOPIC,
  type: optional(oneOf("inner", "left")),
  graceMs: integerFrom(0),
  historyMs: optional(integerFrom(0)),
  state: optional(STATES),
  onLate: optional(FUNCTION),
};
/** A packed record is never empty. */
const DELETED = "";

export class AsOfJoin implements TopologyNode {
  readonly handlers: readonly InputHandler[];
  readonly operators: readonly Operator[];
  readonly #options: AnyOptions;
  readonly #handler: AnyHandler;
  readonly #waiting: Operator;
  readonly #versions: Operator;
  readonly #retentionMs: number;

  constructor(name: string, options: AnyOptions, handler: AnyHandler) {
    checkArgument("join name", name, NAME);
    checkFields("joinAsOf()", options, RULES);
    checkArgument("handler", handler, FUNCTION);
    const { left, right, graceMs, historyMs = 0, state } = options;
    this.#options = options;
    this.#handler = handler;
    this.#retentionMs = graceMs + historyMs + 1;
    this.#waiting = {
      name: `${name}-waiting`,
      kind: "as-of join",
      clock: "join",
      uses: state,
      delay: { name, ms: graceMs + 1 },
      expired: (step, { entry }) => this.#join(step, entry.value),
    };
    this.#versions = {
      name: `${name}-versions`,
      kind: "versioned table",
      clock: "join",
      source: { topic: right, handle: (step, raw) => this.#update(step, raw) },
    };
    this.operators = [this.#waiting, this.#versions, ...operatorsOf(state)];
    this.handlers = [{ topic: left, handle: (step, raw) => this.#wait(step, raw) }];
  }

  #wait(step: OperatorStep, raw: ConsumerRecord): void {
    const { type, graceMs, onLate, state } = this.#options;
    const { key, timestamp } = step;
    if (raw.value === null) return step.drop(this.#waiting, "null_value");
    if (key === null) {
      return type === "left"
        ? this.#join(step, packRecord(raw))
        : step.drop(this.#waiting, "null_key");
    }
    step.checkTime(this.#waiting, timestamp);
    const waiting = step.storeOf(this.#waiting);
    // Versions expire in order, so one that is found is the right one.
    if (timestamp + this.#retentionMs <= waiting.streamTime && this.#valueAt(step) === undefined) {
      step.drop(this.#waiting, "late", onLate !== undefined);
      if (onLate !== undefined) step.emitFromRecord(onLate, (record) => record, state);
      return;
    }
    const entry = { value: packRecord(raw), timestamp, due: timestamp + graceMs + 1, fires: true };
    waiting.write({ key, time: timestamp, sequence: raw.offset }, entry);
  }

  #join(step: OperatorStep, stored: Binary): void {
    const { left, right, type, state } = this.#options;
    const version = this.#valueAt(step) ?? DELETED;
    if (version === DELETED && type !== "left") return;
    const event = {
      key: step.key === null ? null : step.decodeKey(),
      left: step.decode(...unpackRecord(left, stored)),
      right: version === DELETED ? null : step.decode(...unpackRecord(right, version)),
      timestamp: step.timestamp,
    };
    step.emit(this.#handler, event, state);
  }

  /** Splits the version that contains the timestamp, or fills the time before the first one. */
  #update(step: OperatorStep, raw: ConsumerRecord): void {
    const { key, timestamp } = step;
    if (key === null) return step.drop(this.#versions, "null_key");
    step.checkTime(this.#versions, timestamp);
    const write = (from: number, to: number, value: Binary): void => {
      const obsoleteAt = to < TIMESTAMP_MAX ? to + 1 : value === DELETED ? from : NEVER;
      const entry = { value, timestamp: from, due: obsoleteAt + this.#retentionMs, fires: false };
      step.storeOf(this.#versions).write({ key, time: to, sequence: 0 }, entry);
    };
    const value = raw.value === null ? DELETED : packRecord(raw);
    const found = this.#versionFrom(step);
    if (found === undefined) return write(timestamp, TIMESTAMP_MAX, value);
    const start = found.entry.timestamp;
    if (start < timestamp) write(start, timestamp - 1, found.entry.value);
    write(timestamp, start <= timestamp ? found.time : start - 1, value);
  }

  #valueAt(step: OperatorStep): Binary | undefined {
    const entry = this.#versionFrom(step)?.entry;
    return entry !== undefined && entry.timestamp <= step.timestamp ? entry.value : undefined;
  }

  /** The first version that is valid at the step's timestamp or later. */
  #versionFrom(step: OperatorStep): StateRow | undefined {
    const { key, timestamp: time } = step;
    if (key === null) return undefined;
    return step.storeOf(this.#versions).rangeFrom({ key, time, sequence: 0 }, NEVER, 1)[0];
  }
}
