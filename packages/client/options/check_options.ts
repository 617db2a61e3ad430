// Rejects unknown names in an options object. TypeScript rejects them too, but not in JavaScript,
// in spread objects, or in options that are loaded from files.

import { Fault } from "@odradek/base";
import { shown, wrongArgument } from "../settings.ts";
import { normalized, similarName } from "./similar_name.ts";

/** The option names of one call. */
export interface OptionNames<Options> {
  /** The call or parent option, as messages name it: `producer()`, `retry`. */
  readonly of: string;
  /** Has a key for every option. */
  readonly known: { readonly [Name in keyof Options]-?: unknown };
  /**
   * Names from other clients, each with our equivalent as messages show it. Case, dots and
   * underscores are ignored, so `autoOffsetReset` also matches `auto.offset.reset`.
   */
  readonly foreign?: Readonly<Record<string, string>>;
}

/**
 * Returns the options. Throws Fault "configuration" if they are not an object, `signal` is invalid,
 * or an unknown name has a value. Messages omit the values, which may be secrets.
 */
export function checkOptions<Options extends object>(
  given: Options,
  names: OptionNames<NoInfer<Options>>,
): Options {
  if (typeof given !== "object" || given === null) {
    const found = given === null ? "null" : typeof given;
    const message = `Invalid options of ${names.of}: expected an object, found ${found}`;
    throw new Fault("configuration", message);
  }
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined) continue;
    if (!Object.hasOwn(names.known, name)) throw unknownOption(name, names);
    if (name === "signal") checkSignal(value);
  }
  return given;
}

/**
 * Like `checkOptions`, but ignores an argument that is not an object: a `close` that is registered
 * as a listener receives the signal's name, and must still close.
 */
export function checkCloseOptions<Options extends object>(
  given: Options,
  names: OptionNames<NoInfer<Options>>,
): Options {
  const isObject = typeof given === "object" && given !== null;
  return isObject ? checkOptions(given, names) : ({} as Options);
}

function unknownOption(name: string, { of, known, foreign = {} }: OptionNames<object>): Fault {
  const valid = Object.keys(known);
  const isSame = ([other]: [string, string]): boolean => normalized(other) === normalized(name);
  const equivalent = Object.entries(foreign).find(isSame)?.[1] ?? similarName(name, valid);
  const remedy = equivalent === undefined ? `expected ${valid.join(", ")}` : `use ${equivalent}`;
  return new Fault("configuration", `Unknown option ${shown(name)} of ${of}: ${remedy}`);
}

/** Does not use `instanceof`, because a test runner may have its own AbortSignal. */
function checkSignal(signal: unknown): void {
  if (signal === null || typeof (signal as Partial<AbortSignal>).aborted === "boolean") return;
  throw wrongArgument("signal", signal, "an AbortSignal, such as controller.signal");
}
