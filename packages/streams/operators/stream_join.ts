// A windowed join of two streams. Each side stores its records by timestamp and offset. Left and
// outer joins also store the records without a partner, until their grace is over.

import type { ConsumerRecord } from "@odradek/client";
import { operatorsOf, type TopologyNode } from "../engine/plan.ts";
import type {
  InputHandler,
  Operator,
  States,
  OperatorStep,
  StreamHandler,
} from "../engine/state.ts";
import type { RowId, StateRow } from "../storage/row.ts";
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

export type JoinType = "inner" | "left" | "outer";
export const JOIN_TYPE = optional(oneOf("inner", "left", "outer"));

export interface JoinedPair<L, R, Type extends JoinType> {
  readonly left: Type extends "outer" ? L | null : L;
  readonly right: Type extends "inner" ? R : R | null;
}

export interface JoinEvent<K, L, R, Type extends JoinType> extends JoinedPair<L, R, Type> {
  /** A record without a key has no partner. */
  readonly key: Type extends "inner" ? K : K | null;
  /** The higher timestamp of the two records; in an as-of join, that of the left one. */
  readonly timestamp: number;
}

export interface JoinOptions<K, L, R, Type extends JoinType, S extends States<K>> {
  readonly left: InputTopic<K, L>;
  readonly right: InputTopic<NoInfer<K>, R>;
  /** Default: "inner". */
  readonly type?: Type;
  /** How much earlier than the left record the right one may be. */
  readonly beforeMs: number;
  /** How much later than the left record the right one may be. */
  readonly afterMs: number;
  /** How long a record waits for out-of-order partners, in stream time. */
  readonly graceMs: number;
  /** The state that the callbacks use. */
  readonly state?: S;
  /** Gets a record that is too old to be stored for later partners. Default: a warning. */
  readonly onLate?: StreamHandler<NoInfer<ConsumerRecord<K, L | R>>, S>;
}

type AnyOptions = JoinOptions<unknown, unknown, unknown, JoinType, States>;
type AnyHandler = StreamHandler<JoinEvent<unknown, unknown, unknown, JoinType>, States>;

interface JoinSide extends Operator {
  readonly topic: InputTopic<unknown, unknown>;
  readonly isLeft: boolean;
  /** How much later than a record of this side its partner may be. */
  readonly reachMs: number;
  readonly emitsUnmatched: boolean;
}

const RULES = {
  left: TOPIC,
  right: TOPIC,
  type: JOIN_TYPE,
  beforeMs: integerFrom(0),
  afterMs: integerFrom(0),
  graceMs: integerFrom(0),
  state: optional(STATES),
  onLate: optional(FUNCTION),
};

export class StreamJoin implements TopologyNode {
  readonly handlers: readonly InputHandler[];
  readonly operators: readonly Operator[];
  readonly #options: AnyOptions;
  readonly #handler: AnyHandler;
  readonly #left: JoinSide;
  readonly #right: JoinSide;
  readonly #unmatched: Operator;

  constructor(name: string, options: AnyOptions, handler: AnyHandler) {
    checkArgument("join name", name, NAME);
    checkFields("join()", options, RULES);
    checkArgument("handler", handler, FUNCTION);
    this.#options = options;
    this.#handler = handler;
    this.#left = sideOf(name, "left", options);
    this.#right = sideOf(name, "right", options);
    const reachMs = Math.max(options.afterMs, options.type === "outer" ? options.beforeMs : 0);
    this.#unmatched = {
      name: `${name}-unmatched`,
      kind: "join",
      clock: "join",
      uses: options.state,
      delay: { name, ms: reachMs + options.graceMs + 1 },
      describe: ({ sequence }) => ({ side: sequence % 2 === 0 ? "left" : "right" }),
      expired: (step, row) => this.#expired(step, row),
    };
    const sides = [this.#left, this.#right];
    const own = this.#left.emitsUnmatched ? [...sides, this.#unmatched] : sides;
    this.operators = [...own, ...operatorsOf(options.state)];
    this.handlers = sides.map((side) => ({
      topic: side.topic,
      handle: (step, raw) => this.#join(step, side, raw),
    }));
  }

  #join(step: OperatorStep, side: JoinSide, raw: ConsumerRecord): void {
    const { beforeMs, afterMs, graceMs, onLate, state } = this.#options;
    const { timestamp } = step;
    if (step.key !== null) step.checkTime(side, timestamp);
    if (raw.value === null) return step.drop(side, "null_value");
    if (step.key === null) {
      if (!side.emitsUnmatched) return step.drop(side, "null_key");
      return this.#emit(step, side, { partner: null, timestamp });
    }
    const other = side.isLeft ? this.#right : this.#left;
    const own = step.storeOf(side);
    const unmatched = this.#left.emitsUnmatched ? step.storeOf(this.#unmatched) : undefined;
    const partners = step
      .storeOf(other)
      .range(step.key, timestamp - other.reachMs, timestamp + side.reachMs);
    for (const row of partners) {
      if (other.emitsUnmatched) unmatched?.write(unmatchedId(row, other), undefined);
      const partner = step.decode(...unpackRecord(other.topic, row.entry.value));
      this.#emit(step, side, { partner, timestamp: Math.max(timestamp, row.time) });
    }
    const id = { key: step.key, time: timestamp, sequence: raw.offset };
    const due = timestamp + beforeMs + afterMs + graceMs + 1;
    const entry = { value: packRecord(raw), timestamp, due, fires: false };
    if (partners.length === 0 && side.emitsUnmatched) {
      const closesAt = timestamp + side.reachMs + graceMs + 1;
      unmatched?.write(unmatchedId(id, side), { ...entry, due: closesAt, fires: true });
    }
    if (due > own.streamTime) return own.write(id, entry);
    step.drop(side, "late", onLate !== undefined);
    if (onLate !== undefined) step.emitFromRecord(onLate, (record) => record, state);
  }

  #expired(step: OperatorStep, { sequence, time: timestamp, entry }: StateRow): void {
    const side = sequence % 2 === 0 ? this.#left : this.#right;
    if (!side.emitsUnmatched) return;
    const value = step.decode(...unpackRecord(side.topic, entry.value));
    const event = { key: step.decodeKey(), ...pairOf(side, value, null), timestamp };
    step.emit(this.#handler, event, this.#options.state);
  }

  #emit(
    step: OperatorStep,
    side: JoinSide,
    { partner, timestamp }: { partner: unknown; timestamp: number },
  ): void {
    step.emitFromRecord(
      this.#handler,
      ({ key, value }) => ({ key, ...pairOf(side, value, partner), timestamp }),
      this.#options.state,
    );
  }
}

function pairOf(
  { isLeft }: JoinSide,
  own: unknown,
  partner: unknown,
): JoinedPair<unknown, unknown, JoinType> {
  return isLeft ? { left: own, right: partner } : { left: partner, right: own };
}

function sideOf(name: string, which: "left" | "right", options: AnyOptions): JoinSide {
  return {
    name: `${name}-${which}`,
    kind: "join",
    clock: "join",
    topic: options[which],
    isLeft: which === "left",
    reachMs: which === "left" ? options.afterMs : options.beforeMs,
    emitsUnmatched: options.type === "outer" || options.type === which,
  };
}

/** The lowest bit of the sequence is the side. */
function unmatchedId({ key, time, sequence }: RowId, { isLeft }: JoinSide): RowId {
  return { key, time, sequence: 2 * sequence + (isLeft ? 0 : 1) };
}
