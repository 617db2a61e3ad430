// Validates declarations for callers without a type checker. Every check throws Fault
// "configuration".

import { Fault, type Serde } from "@odradek/client";
import { checkOptions, isPromise, isTopic, wrongArgument } from "@odradek/client/internal";
import { OPERATOR, type KeyedState } from "../engine/state.ts";
import { TIMESTAMP_MAX } from "../engine/input.ts";

export interface ArgumentRule {
  readonly expected: string;
  accepts(value: unknown): boolean;
}

function rule(expected: string, accepts: ArgumentRule["accepts"]): ArgumentRule {
  return { expected, accepts };
}

export function integerFrom(min: number): ArgumentRule {
  return rule(
    `an integer >= ${min}`,
    (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= TIMESTAMP_MAX,
  );
}

export function oneOf(...choices: readonly string[]): ArgumentRule {
  return rule(`one of "${choices.join('", "')}"`, (value) => choices.includes(value as string));
}

export function optional({ expected, accepts }: ArgumentRule): ArgumentRule {
  return rule(expected, (value) => value === undefined || accepts(value));
}

export function arrayOf({ expected, accepts }: ArgumentRule): ArgumentRule {
  return rule(
    `an array, each ${expected}`,
    (value) => Array.isArray(value) && value.every(accepts),
  );
}

export const OBJECT = rule("an object", (value) => typeof value === "object" && value !== null);
export const STRING = rule(
  "a non-empty string",
  (value) => typeof value === "string" && value !== "",
);
export const FUNCTION = rule("a function", (value) => typeof value === "function");
export const TOPIC = rule(
  "a topic() or repartition()",
  (value) => isTopic(value) && !(OPERATOR in value),
);
export const TABLE = rule(
  "a localTable()",
  (value) => (value as KeyedState)?.[OPERATOR]?.kind === "table",
);
/** Two names and a suffix must fit the 249 characters of a topic name. */
export const NAME = rule(
  '1 to 110 ASCII letters, digits, ".", "_" and "-"',
  (value) => typeof value === "string" && /^[\w.-]{1,110}$/.test(value),
);
export const SERDE = rule("a serde, such as text, bytes or json()", (value) => {
  const { encode, decode } = (value ?? {}) as Partial<Serde<unknown>>;
  return typeof encode === "function" && typeof decode === "function";
});
export const STATES = rule(
  "an object of declared state, such as { counts }",
  (value) =>
    OBJECT.accepts(value) &&
    !Array.isArray(value) &&
    Object.values(value as object).every((state) => state?.[OPERATOR] !== undefined),
);

export function checkArgument(
  name: string,
  value: unknown,
  { accepts, expected }: ArgumentRule,
): void {
  if (!accepts(value)) throw wrongArgument(name, value, expected);
}

/** `call` names the function in messages. */
export function checkFields<Options extends object>(
  call: string,
  options: Options,
  rules: Record<keyof NoInfer<Options>, ArgumentRule>,
): void {
  checkOptions<object>(options, { of: call, known: rules });
  for (const [name, own] of Object.entries<ArgumentRule>(rules)) {
    checkArgument(`${call} option ${name}`, Reflect.get(options, name), own);
  }
}

/** Returns a value for a store. JSON would turn a promise into `{}` without an error. */
export function storable<T>(value: T, origin: string): T {
  if (value !== undefined && !isPromise(value)) return value;
  // The error below replaces any rejection.
  Promise.resolve(value).catch(() => undefined);
  const found = value === undefined ? "undefined" : "a promise. Await it in the handler";
  throw new Fault("configuration", `Invalid ${origin}: expected a value, found ${found}`);
}
