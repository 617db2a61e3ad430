// The topics of the model, and the values of their records.

import { json, topic } from "@odradek/client";

export interface Input {
  /** Unique, and increasing in the order of the calls that send the records. */
  readonly id: number;
}

export interface Output extends Input {
  /** Each input yields the parts 0 and 1. */
  readonly part: number;
  readonly padding?: string;
}

export const INPUT = topic("input", { value: json<Input>() });
export const OUTPUT = topic("output", { value: json<Output>() });
export const DEAD_LETTERS = topic("dead-letters", { value: json<Input>() });

/** A processor's output for this input exceeds the topic's size limit. */
export function hasOversizedOutput(id: number): boolean {
  return id % 97 === 0;
}
