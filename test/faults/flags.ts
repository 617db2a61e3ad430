// The command line of a scenario: the flags that all have, and those of its row.

import { type ParseArgsOptionsConfig, parseArgs } from "node:util";
import { reason } from "@odradek/base";
import { unusable, wholeNumber } from "../harness/command_line.ts";
import { TEST_REACTORS } from "../harness/processes.ts";

type Value = number | string | boolean;

/** The type of `default` is the type of the flag. */
export interface Flag {
  readonly help: string;
  readonly default: Value;
  /** The default with `--short`. */
  readonly short?: Value;
  /** Default: 1. If it is a fraction, the flag accepts fractions. */
  readonly min?: number;
  readonly choices?: readonly string[];
}

export type Flags = Readonly<Record<string, Flag>>;

type ValueOf<F extends Flag> = F extends { choices: readonly (infer Choice)[] }
  ? Choice
  : F["default"] extends number
    ? number
    : F["default"] extends boolean
      ? boolean
      : string;

export type OptionsOf<F extends Flags> = { readonly [Name in keyof F]: ValueOf<F[Name]> };
export type CommonOptions = OptionsOf<typeof COMMON_FLAGS>;

/** A row may declare one of these again, with another default. */
export const COMMON_FLAGS = {
  short: { default: false, help: "the smallest run; a missed time limit is only printed" },
  seed: { default: 1, min: 0, help: "the seed of the faults and workloads" },
  "plant-loss": { default: false, help: "deletes one acknowledged record, so the run must fail" },
  reactors: { default: Number(TEST_REACTORS), help: "the reactors of each node" },
  report: { default: "", help: "keeps the history and the logs in this folder" },
  history: { default: "", help: "writes the history to this file" },
} as const satisfies Flags;

export interface CommandLine {
  readonly options: OptionsOf<Flags> & CommonOptions;
  readonly positionals: readonly string[];
}

/** Throws Fault "configuration" for an unknown flag or an invalid value. */
export function parseFlags(own: Flags, args: readonly string[]): CommandLine {
  const flags = Object.entries<Flag>({ ...COMMON_FLAGS, ...own });
  const config: ParseArgsOptionsConfig = {};
  for (const [name, flag] of flags) {
    config[name] = { type: typeof flag.default === "boolean" ? "boolean" : "string" };
  }
  const { values, positionals } = parse(args, config);
  const entries = flags.map(([name, flag]) => {
    const given = values[name];
    if (typeof given === "string") return [name, readValue(`--${name}`, flag, given)];
    return [name, given ?? (values["short"] ? flag.short : undefined) ?? flag.default];
  });
  return { options: Object.fromEntries(entries), positionals };
}

function parse(args: readonly string[], options: ParseArgsOptionsConfig) {
  try {
    return parseArgs({ args: [...args], options, allowPositionals: true, allowNegative: true });
  } catch (error) {
    // The later sentences explain positional arguments that begin with a dash.
    throw unusable(reason(error).split(". ", 1).join());
  }
}

function readValue(name: string, { default: usual, min = 1, choices }: Flag, text: string): Value {
  if (typeof usual === "string") {
    if (choices === undefined || choices.includes(text)) return text;
    throw unusable(`Invalid ${name} "${text}": expected ${choices.join(" or ")}`);
  }
  if (Number.isInteger(min)) return wholeNumber(name, text, min);
  if (Number.isFinite(Number(text)) && Number(text) >= min) return Number(text);
  throw unusable(`Invalid ${name} "${text}": expected a number of at least ${min}`);
}

export function helpLines(flags: Flags): string[] {
  return Object.entries(flags).map(([name, flag]) => {
    const value = { number: " N", string: " VALUE" }[typeof flag.default as string] ?? "";
    const usage = `--${name}${flag.choices ? ` ${flag.choices.join("|")}` : value}`;
    const short = flag.short === undefined ? "" : `; short: ${flag.short}`;
    const defaults = flag.default ? ` (default: ${flag.default}${short})` : "";
    return `  ${usage.padEnd(26)} ${flag.help}${defaults}`;
  });
}
