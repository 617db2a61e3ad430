// Checks settings and arguments before they are used. An invalid one is refused by its name, with
// the values that it takes.

import { Fault } from "@odradek/base";

/** 24.8 days, the longest time that the protocol and Node's timers can express. */
export const DURATION_MS_MAX = 0x7fff_ffff;

/** Fault "configuration" for an invalid argument; `takes` names the valid values. */
export function wrongArgument(name: string, value: unknown, takes: string): Fault {
  return new Fault("configuration", `Invalid ${name} ${shown(value)}: expected ${takes}`);
}

/** Throws Fault "configuration" unless the argument is an array. It may contain secrets. */
export function checkArray(name: string, value: unknown): void {
  if (Array.isArray(value)) return;
  throw new Fault("configuration", `Invalid ${name}: expected an array, found ${typeof value}`);
}

/** Throws Fault "configuration" unless the argument selects topics. */
export function checkTopics(topic: unknown): void {
  if (typeof topic === "function") return;
  const takes = "a topic name, an array of names, or a function that selects names";
  const names = [topic].flat();
  const areNames = names.length > 0 && names.every((one) => typeof one === "string" && one !== "");
  if (!areNames) throw wrongArgument("topic", topic, takes);
}

/** Valid values by setting, where the type of the default does not show them. */
export type Choices = Readonly<Record<string, readonly unknown[]>>;

/**
 * Fills in the defaults of settings that are absent or undefined. Longer durations, Infinity too,
 * become DURATION_MS_MAX. Throws Fault "configuration" for an invalid value.
 */
export function withDefaults<Defaults extends object, Given extends object>(
  defaults: Defaults,
  given: Given,
  choices: Choices = {},
): Defaults & Omit<Given, keyof Defaults> {
  const all = { ...defaults } as Record<string, unknown>;
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    const some = Object.hasOwn(choices, name) ? choices[name] : undefined;
    const usual = Object.hasOwn(defaults, name) ? all[name] : undefined;
    if (some?.includes(value) !== true) check(name, value, { usual, some });
    const isLong = typeof value === "number" && /Ms(Max)?$/.test(name);
    all[name] = isLong ? Math.min(value, DURATION_MS_MAX) : value;
  }
  return all as Defaults & Given;
}

interface Known {
  readonly usual: unknown;
  readonly some: readonly unknown[] | undefined;
}

const TAKES: Readonly<Record<string, string>> = {
  boolean: "true or false",
  function: "a function",
  number: "a number >= 0",
  object: "an object",
  string: "a string",
};

function check(name: string, value: unknown, { usual, some = [] }: Known): void {
  const others = some.map((one) => JSON.stringify(one)).join(", ");
  const isOneOfSome = some.length > 0 && (usual === undefined || some.includes(usual));
  if (isOneOfSome) throw wrongArgument(name, value, `one of ${others}`);
  const isFit = typeof value === typeof usual && (typeof value !== "number" || value >= 0);
  if (usual === undefined || isFit) return;
  const takes = TAKES[typeof usual] ?? "another type";
  throw wrongArgument(name, value, others === "" ? takes : `${takes}, or ${others}`);
}

const SHOWN_LENGTH_MAX = 60;

/** The value as a program would write it, shortened if it is long. */
export function shown(value: unknown): string {
  if (typeof value === "bigint") return `${value}n`;
  const isJson = typeof value === "object" && !(value instanceof RegExp);
  const text = isJson ? asJson(value) : String(value);
  const cut = text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}…` : text;
  return typeof value === "string" ? JSON.stringify(cut) : cut;
}

function asJson(value: object | null): string {
  try {
    return JSON.stringify(value) ?? "an object";
  } catch {
    return "an object";
  }
}
