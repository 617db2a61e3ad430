// Checks the names in an options object. TypeScript rejects unknown names, but JavaScript and
// options loaded from files do not.
//
// An unknown name is a warning, because earlier releases ignored it. It is an error if ignoring it
// would leave connections without the TLS or authentication that it requests, or would make a call
// change more than the caller intends.

import { Fault } from "@odradek/base";
import { wrongArgument } from "../settings.ts";
import type { WarningListener } from "../warning.ts";
import { missingSecurity, type Security } from "./security_names.ts";
import { normalized, similarName } from "./similar_name.ts";

/** The option names of one call. */
export interface OptionNames<Options> {
  /** The call or parent option, as messages name it: `producer()`, `retry`. */
  readonly of: string;
  /** Every option: true, or for a deprecated alias the name that replaces it. */
  readonly known: { readonly [Name in keyof Options]-?: true | (keyof Options & string) };
  /**
   * Names from other clients, each with our equivalent as messages show it. Case, dots and
   * underscores are ignored, so `autoOffsetReset` also matches `auto.offset.reset`.
   */
  readonly foreign?: Readonly<Record<string, string>>;
  /** Options whose default is harmful to a caller who has misspelled them. That is an error. */
  readonly critical?: readonly string[];
}

/** Receives the warnings. A `Connections` is one. */
export interface OptionContext {
  readonly settings: { readonly onWarning: WarningListener };
  readonly security: Security;
}

/** Limits the memory for deduplication if an application generates option names. */
const REPORTED_MAX = 1000;
const reported = new WeakMap<WarningListener, Set<string>>();

/**
 * Returns a copy of the options in which current names replace deprecated aliases. If both are
 * given, the current name wins. Warns once for each unknown name. Throws Fault "configuration" if
 * the options are not an object, `signal` is invalid, or an unknown name requests TLS or
 * authentication or stands for a critical option.
 */
export function checkOptions<Options extends object>(
  given: Options,
  names: OptionNames<NoInfer<Options>>,
  context: OptionContext,
): Options {
  if (typeof given !== "object" || given === null) {
    // The value is not shown: it may be a secret in the wrong position.
    const found = given === null ? "null" : typeof given;
    const message = `Invalid options of ${names.of}: expected an object, found ${found}`;
    throw new Fault("configuration", message);
  }
  const known: Readonly<Record<string, true | string>> = names.known;
  const options = { ...given } as Record<string, unknown>;
  if (known["signal"] === true) checkSignal(options["signal"]);
  if (names.critical !== undefined) checkCritical(given, { ...names, known });
  for (const [name, value] of Object.entries(given)) {
    const current = Object.hasOwn(known, name) ? known[name] : undefined;
    if (typeof current === "string") {
      options[current] ??= value;
      delete options[name];
    } else if (current === undefined && value !== undefined) {
      report({ name, value }, { ...names, known }, context);
    }
  }
  return options as Options;
}

/**
 * Like `checkOptions`, but ignores an argument that is not an object: a `close` that is registered
 * as a listener receives the signal's name, and must still close.
 */
export function checkCloseOptions<Options extends object>(
  given: Options,
  names: OptionNames<NoInfer<Options>>,
  context: OptionContext,
): Options {
  const isObject = typeof given === "object" && given !== null;
  return isObject ? checkOptions(given, names, context) : ({} as Options);
}

type AnyNames = OptionNames<Record<string, unknown>>;

/**
 * Checks a filter in which an omitted field matches everything. Throws Fault "configuration" for an
 * unknown name unless all fields are given, because it may have been meant as one of them.
 */
export function checkFilter(filter: object, fields: readonly string[], of: string): void {
  const values = filter as Readonly<Record<string, unknown>>;
  const omitted = fields.filter((field) => values[field] === undefined || values[field] === null);
  const isUnknown = (name: string): boolean => !fields.includes(name) && values[name] !== undefined;
  const unknown = Object.keys(filter).find(isUnknown);
  if (unknown === undefined || omitted.length === 0) return;
  const what = `Unknown field ${JSON.stringify(unknown)} of ${of}`;
  const effect = `without it, any ${omitted.join(", ")} would match`;
  throw new Fault("configuration", `${what}: ${effect}. Correct or remove it`);
}

/** The unknown names that resemble an omitted option, each with that option. */
export function misspellings(given: object, names: AnyNames): [string, string][] {
  return Object.entries(given).flatMap(([name, value]): [string, string][] => {
    if (Object.hasOwn(names.known, name) || value === undefined) return [];
    const meant = equivalentOf(name, names);
    return meant === undefined || Reflect.get(given, meant) !== undefined ? [] : [[name, meant]];
  });
}

/** Throws Fault "configuration" for an unknown name that stands for an omitted critical option. */
export function checkCritical(given: object, names: AnyNames): void {
  const found = misspellings(given, names).find(([, meant]) => names.critical?.includes(meant));
  if (found === undefined) return;
  const [name, meant] = found;
  throw new Fault("configuration", `Unknown option "${name}" of ${names.of}: use ${meant}`);
}

/** Does not use `instanceof`, because a test runner may have its own AbortSignal. */
function checkSignal(signal: unknown): void {
  if (signal === undefined || signal === null) return;
  if (typeof (signal as Partial<AbortSignal>).aborted === "boolean") return;
  throw wrongArgument("signal", signal, "an AbortSignal, such as controller.signal");
}

function report(
  { name, value }: { readonly name: string; readonly value: unknown },
  names: AnyNames,
  { settings: { onWarning }, security }: OptionContext,
): void {
  const unknown = `Unknown option ${JSON.stringify(name)} of ${names.of}`;
  const equivalent = equivalentOf(name, names);
  const isOfConnect = Object.hasOwn(names.known, "tls");
  const missing = missingSecurity({ name, value, equivalent, isOfConnect }, security);
  if (missing !== undefined) {
    const effect = missing === "tls" ? "unencrypted" : "unauthenticated";
    const remedy = `Use the option ${missing} of connect()`;
    throw new Fault("configuration", `${unknown}: connections would be ${effect}. ${remedy}`);
  }
  const remedy =
    equivalent === undefined ? `expected ${currentNames(names).join(", ")}` : `use ${equivalent}`;
  const message = `${unknown} is ignored: ${remedy}`;
  const messages = reported.get(onWarning) ?? new Set();
  reported.set(onWarning, messages);
  if (messages.has(message) || messages.size >= REPORTED_MAX) return;
  messages.add(message);
  onWarning({ code: "ODRADEK_UNKNOWN_OPTION", message });
}

function equivalentOf(name: string, names: AnyNames): string | undefined {
  const foreign = Object.entries(names.foreign ?? {});
  const found = foreign.find(([other]) => normalized(other) === normalized(name));
  return found?.[1] ?? similarName(name, currentNames(names));
}

function currentNames({ known }: AnyNames): string[] {
  return Object.keys(known).filter((name) => known[name] === true);
}
