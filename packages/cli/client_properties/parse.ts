// Validates client properties against the table, and returns the honoured ones with their types.

import { editDistance } from "@odradek/base/texts/edit_distance";
import { Failure } from "../failure.ts";
import { excerpt } from "../input/excerpt.ts";
import { CLIENT_PROPERTIES, type ClientKind, type Treatment } from "./table.ts";
import type { ValueType } from "./values.ts";

type Table<Kind extends ClientKind> = (typeof CLIENT_PROPERTIES)[Kind];
type ValueOf<Row> = Row extends { readonly type: ValueType<infer T> } ? T : never;

export type ClientProperties<Kind extends ClientKind> = {
  readonly [Name in keyof Table<Kind>]?: ValueOf<Table<Kind>[Name]>;
};

/** Shorter names, such as "acks", are close to too many unrelated words. */
const MISSPELT_LENGTH_MIN = 8;
const MISSPELT_CHANGES_MAX = 2;

/**
 * Throws Failure for a property that is rejected, misspelt or invalid. Those of other kinds of
 * clients are skipped, so that one file can serve all commands. An empty value means the default.
 */
export function parseProperties<Kind extends ClientKind>(
  kind: Kind,
  given: ReadonlyMap<string, string>,
): ClientProperties<Kind> {
  const table: Readonly<Record<string, Treatment>> = CLIENT_PROPERTIES[kind];
  const values: Record<string, unknown> = {};
  for (const [name, untrimmed] of given) {
    const text = untrimmed.trim();
    const row = Object.hasOwn(table, name) ? table[name] : undefined;
    if (row === undefined && kind !== "connection") rejectMisspelt(name, table);
    if (row === undefined || row.treatment === "ignored" || text === "") continue;
    if (row.treatment === "honoured") values[name] = parseValue(name, text, row.type);
    else if (text.toLowerCase() !== "false") {
      throw new Failure(`${name} is not supported, since ${row.note}: remove the property`);
    }
  }
  return values as ClientProperties<Kind>;
}

/** `name` is the property or the flag. Throws Failure. */
export function parseValue<T>(name: string, text: string, type: ValueType<T>): T {
  const value = type.parse(text);
  if (value !== undefined) return value;
  throw new Failure(`${name} must be ${type.expected}, not "${excerpt(text)}"`);
}

function rejectMisspelt(name: string, table: Readonly<Record<string, Treatment>>): void {
  if (Object.values(CLIENT_PROPERTIES).some((other) => Object.hasOwn(other, name))) return;
  const dotted = name.trim().toLowerCase().replaceAll(/[_-]/g, ".");
  const meant = Object.keys(table).find(
    (known) =>
      table[known]?.treatment !== "ignored" &&
      known.length >= MISSPELT_LENGTH_MIN &&
      Math.abs(known.length - dotted.length) <= MISSPELT_CHANGES_MAX &&
      editDistance(dotted, known) <= MISSPELT_CHANGES_MAX,
  );
  if (meant !== undefined) throw new Failure(`Unknown property ${name}: did you mean ${meant}?`);
}

/** For options of the client, in which an absent field selects the default. */
export function withoutUndefined<const T extends object>(
  options: T,
): { [Name in keyof T]?: Exclude<T[Name], undefined> } {
  const entries = Object.entries(options).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as never;
}
