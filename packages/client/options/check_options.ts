// Checks the names in an options object. TypeScript rejects unknown names, but JavaScript and
// options loaded from files do not.
//
// An unknown name is a warning, because earlier releases ignored it. It is an error if ignoring it
// would leave connections without the TLS or authentication that it requests.

import { Fault } from "@odradek/base";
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
 * the options are not an object, or an unknown name requests TLS or authentication.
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

type AnyNames = OptionNames<Record<string, unknown>>;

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
