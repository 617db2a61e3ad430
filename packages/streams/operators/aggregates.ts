// Common aggregates. Their results do not depend on the order of the inputs, except for rounding.

import { json, Rejected, type Serde } from "@odradek/client";

/** The options of `aggregate` that compute its value. */
export interface AggregateFunction<Input, V> {
  readonly value: Serde<V, never>;
  readonly initial: () => V;
  readonly add: (aggregate: V, input: Input) => V;
  readonly merge: (earlier: V, later: V) => V;
}

export interface NumberSummary {
  readonly count: number;
  readonly sum: number;
  readonly min: number;
  readonly max: number;
  readonly mean: number;
}

export interface CommonAggregates {
  readonly count: AggregateFunction<void, number>;
  readonly sum: AggregateFunction<number, number>;
  readonly min: AggregateFunction<number, number>;
  readonly max: AggregateFunction<number, number>;
  readonly summary: AggregateFunction<number, NumberSummary>;
}

/** @example aggregate("revenue", { ...aggregates.sum, window, onClose }) */
export const aggregates: CommonAggregates = {
  count: combining(0, () => 1, plus),
  sum: combining(0, finite, plus),
  min: combining(Infinity, finite, Math.min),
  max: combining(-Infinity, finite, Math.max),
  summary: combining<number, NumberSummary>(
    { count: 0, sum: 0, min: Infinity, max: -Infinity, mean: 0 },
    (input) => ({ count: 1, sum: finite(input), min: input, max: input, mean: input }),
    (a, b) => {
      const [count, sum] = [a.count + b.count, a.sum + b.sum];
      const [min, max] = [Math.min(a.min, b.min), Math.max(a.max, b.max)];
      return { count, sum, min, max, mean: sum / count };
    },
  ),
};

function combining<Input, V>(
  empty: V,
  single: (input: Input) => V,
  merge: (a: V, b: V) => V,
): AggregateFunction<Input, V> {
  const add = (aggregate: V, input: Input): V => merge(aggregate, single(input));
  // An empty aggregate is never stored, so JSON does not meet its infinities.
  return { value: json<V>(), initial: () => empty, add, merge };
}

function plus(a: number, b: number): number {
  return a + b;
}

/** One NaN or string would spoil its whole window. */
function finite(input: number): number {
  if (Number.isFinite(input)) return input;
  const found = typeof input === "number" ? input : `of type ${typeof input}`;
  throw new Rejected(`Invalid argument of add() ${found}: expected a finite number`);
}
