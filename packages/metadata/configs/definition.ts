// The definition of a configuration key, and the functions with which the tables declare keys:
//   "num.partitions": int(1, { min: 1 }, "Partitions of a new topic …"),
// The type of a key's value is inferred from its row. parse.ts reads the text of a value.

import {
  type ConfigValue,
  eachOf,
  noEmptyEntries,
  oneOf,
  range,
  type Validity,
} from "./validity.ts";

export type ConfigType =
  | "boolean"
  | "string"
  | "int"
  | "short"
  | "long"
  | "double"
  | "list"
  | "class"
  | "password";

export type { ConfigValue };

/**
 * Whether a value may change while nodes run: not at all, on one broker at a time, or on one broker
 * as well as for all brokers. Keys of topics and groups always may.
 */
export type Scope = "read-only" | "per-broker" | "both";

/** For a key that can be stored as a dynamic config, but that a running node does not apply. */
export type DelayedEffect = "restart" | "never";

/** Sentences in the documentation of such keys. Clients find them in DescribeConfigs responses. */
export const DELAYED_EFFECTS: Readonly<Record<DelayedEffect, string>> = {
  restart: "A dynamic change applies at the next restart.",
  never: "A dynamic value is stored but ignored.",
};

export type Importance = "high" | "medium" | "low";

/** A key whose value, times `factor`, another key takes if it is not set itself. */
export interface Substitute {
  readonly name: string;
  readonly factor: number;
}

/** A key without its name. Default `null`: the key has no value; `undefined`: it is required. */
export interface Row<T extends ConfigValue | null | undefined> {
  readonly type: ConfigType;
  readonly default: T;
  readonly validity: Validity | undefined;
  readonly importance: Importance;
  readonly scope: Scope;
  /** Whether DescribeConfigs lists the key only if it is set. */
  readonly internal: boolean;
  /** Whether the value is secret. */
  readonly sensitive: boolean;
  /** The broker's key that gives the default of this key of topics or groups. */
  readonly broker: string | undefined;
  /** Keys that give the value if this one is not set, in order of precedence. */
  readonly substitutes: readonly Substitute[];
  /** False: the key is accepted, so that files for Kafka can be used, but nothing reads it. */
  readonly hasEffect: boolean;
  /** When a dynamic value applies; undefined: at once. */
  readonly applies: DelayedEffect | undefined;
  /** The meaning of the key, in one sentence. */
  readonly documentation: string;
}

export type AnyRow = Row<ConfigValue | null | undefined>;

/** A key with its name. */
export type ConfigDefinition = AnyRow & { readonly name: string };

/** The default of a key that must be set. */
export const REQUIRED = undefined;

/** "No limit" for a long: 2^63 - 1 as text, the largest safe integer as a number. */
export const NO_LIMIT: number = Number.MAX_SAFE_INTEGER;

export const INT_MAX = 2 ** 31 - 1;

interface Options {
  readonly importance?: Importance;
  readonly scope?: Scope;
  readonly internal?: boolean;
  readonly sensitive?: boolean;
  readonly broker?: string;
  readonly substitutes?: readonly Substitute[];
  /** Marks a key that nothing reads. The reference page and a warning at the start say so. */
  readonly noEffect?: true;
  readonly applies?: DelayedEffect;
  /** A rule that the other options cannot express. */
  readonly validity?: Validity;
}

interface NumberOptions extends Options {
  readonly min?: number;
  readonly max?: number;
}

interface TextOptions<V extends string> extends Options {
  readonly oneOf?: readonly V[];
  /** Ignores upper and lower case in `oneOf`. */
  readonly anyCase?: boolean;
}

interface ListOptions<V extends string> extends Options {
  /** The values that entries may have. */
  readonly oneOf?: readonly V[];
  /** No entry may be empty. */
  readonly entries?: "not empty";
}

type Absent<D> = Extract<D, null | undefined>;

function row<T extends ConfigValue | null | undefined>(
  head: Pick<Row<T>, "type" | "default" | "documentation">,
  options: Options,
  validity?: Validity,
): Row<T> {
  const hasEffect = options.noEffect !== true;
  const { applies } = options;
  const meaning = head.documentation + (applies ? ` ${DELAYED_EFFECTS[applies]}` : "");
  return {
    ...head,
    documentation: hasEffect ? meaning : `No effect. ${meaning}`,
    applies,
    validity: options.validity ?? validity,
    importance: options.importance ?? "medium",
    scope: options.scope ?? "read-only",
    internal: options.internal ?? false,
    sensitive: options.sensitive ?? head.type === "password",
    broker: options.broker,
    substitutes: options.substitutes ?? [],
    hasEffect,
  };
}

type NumberRow = <D extends number | null | undefined>(
  fallback: D,
  options: NumberOptions,
  documentation: string,
) => Row<number | Absent<D>>;

function number(type: "int" | "short" | "long" | "double"): NumberRow {
  return <D extends number | null | undefined>(
    fallback: D,
    options: NumberOptions,
    documentation: string,
  ) =>
    row<number | Absent<D>>(
      { type, default: fallback as number | Absent<D>, documentation },
      options,
      range(options.min, options.max),
    );
}

/** An integer of 32 bits. */
export const int: NumberRow = number("int");
/** An integer of 16 bits. */
export const short: NumberRow = number("short");
/** An integer of 64 bits. A value beyond the safe integers becomes the nearest safe one. */
export const long: NumberRow = number("long");
export const double: NumberRow = number("double");

export function boolean<D extends boolean | null | undefined>(
  fallback: D,
  options: Options,
  documentation: string,
): Row<boolean | Absent<D>> {
  return row<boolean | Absent<D>>(
    { type: "boolean", default: fallback as boolean | Absent<D>, documentation },
    options,
  );
}

export function string<
  const V extends string = string,
  D extends string | null | undefined = string,
>(fallback: D, options: TextOptions<V>, documentation: string): Row<V | Absent<D>> {
  const rule = options.oneOf && oneOf(options.oneOf, options.anyCase);
  return row<V | Absent<D>>(
    { type: "string", default: fallback as V | Absent<D>, documentation },
    options,
    rule,
  );
}

export function list<
  const V extends string = string,
  D extends readonly string[] | null | undefined = readonly string[],
>(fallback: D, options: ListOptions<V>, documentation: string): Row<readonly V[] | Absent<D>> {
  const rule = options.oneOf ? eachOf(options.oneOf) : options.entries && noEmptyEntries;
  return row<readonly V[] | Absent<D>>(
    { type: "list", default: fallback as readonly V[] | Absent<D>, documentation },
    options,
    rule,
  );
}

/** The name of a Java class, which is never loaded. */
export function javaClass<D extends string | null>(
  fallback: D,
  options: Options,
  documentation: string,
): Row<string | Absent<D>> {
  return row<string | Absent<D>>(
    { type: "class", default: fallback as string | Absent<D>, documentation },
    options,
  );
}

export function password(
  fallback: null,
  options: Options,
  documentation: string,
): Row<string | null> {
  return row<string | null>({ type: "password", default: fallback, documentation }, options);
}

export type Table<R extends Record<string, AnyRow>> = {
  readonly [N in keyof R & string]: R[N] & { readonly name: N };
};

/** Gives every row its name. */
export function table<R extends Record<string, AnyRow>>(
  rows: R,
): Table<R> {
  const named = Object.entries(rows).map(([name, row]) => [name, { ...row, name }]);
  return Object.fromEntries(named) as Table<R>;
}

/** The type of a key's value. */
export type ValueOf<D> = D extends Row<infer T> ? T : never;
