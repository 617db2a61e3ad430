// Parsers for the values of client properties. Each gets trimmed text, as in Kafka's clients.

import { ASSIGNOR_NAMES, type AssignorName } from "@odradek/client";
import { parseDuration } from "../groups/reset_times.ts";

export interface ValueType<T> {
  /** For error messages. */
  readonly expected: string;
  /** Returns undefined for an invalid value. */
  parse(text: string): T | undefined;
}

/** Where a consumer without a committed offset starts. `ageMs` is from `by_duration`. */
export type OffsetReset = "earliest" | "latest" | "none" | { readonly ageMs: number };

export const string: ValueType<string> = { expected: "a string", parse: (text) => text };

export const count: ValueType<number> = {
  expected: "a number",
  parse: (text) => (/^\+?\d+$/.test(text) ? Number(text) : undefined),
};

export const boolean: ValueType<boolean> = {
  expected: "true or false",
  parse: (text) => (/^(true|false)$/i.test(text) ? text.toLowerCase() === "true" : undefined),
};

export function oneOf<const T extends string>(...names: readonly T[]): ValueType<T> {
  return {
    expected: `${names.slice(0, -1).join(", ")} or ${names.at(-1)}`,
    parse: (text) => names.find((name) => name === text.toLowerCase()),
  };
}

export const acks: ValueType<-1 | 0 | 1> = {
  expected: "0, 1 or all",
  parse: (text) => ([-1, 0, 1] as const).find((n) => `${n}` === text.replace(/^all$/i, "-1")),
};

export const offsetReset: ValueType<OffsetReset> = {
  expected: "earliest, latest, none, or a duration such as by_duration:PT1H",
  parse(text) {
    const [, duration] = /^by_duration:(\+?P.*)$/i.exec(text) ?? [];
    if (duration === undefined) return oneOf("earliest", "latest", "none").parse(text);
    return { ageMs: parseDuration(duration) };
  },
};

const ROUND_ROBIN = "org.apache.kafka.clients.producer.RoundRobinPartitioner";

export const partitioner: ValueType<"round-robin"> = {
  expected: `${ROUND_ROBIN}, since commands cannot load Java classes`,
  parse: (text) => (text === ROUND_ROBIN ? "round-robin" : undefined),
};

/** Short names, or Kafka's classes. */
export const assignors: ValueType<AssignorName[]> = {
  expected: `a list of Kafka's assignors or their names: ${ASSIGNOR_NAMES.join(", ")}`,
  parse(text) {
    const found = text.split(",").map((one) => {
      const name = one.trim().replace(/^org\.apache\.kafka\.clients\.consumer\./, "");
      const letters = (of: string) => of.replaceAll(/Assignor$|-/g, "").toLowerCase();
      return ASSIGNOR_NAMES.find((known) => letters(known) === letters(name));
    });
    return found.every((one) => one !== undefined) ? found : undefined;
  },
};
