// Converts between the options in a .proto file and the option messages of a descriptor. Both
// directions go through the text format, which the library reads and writes.

import {
  create,
  type DescExtension,
  type DescField,
  type DescMessage,
  type Message,
  type Registry,
} from "@bufbuild/protobuf";
import { mergeFromText, toText } from "@bufbuild/protobuf/txtpb";
import { FieldOptions_OptionRetention as Retention } from "@bufbuild/protobuf/wkt";
import { compareStrings } from "../json.ts";
import type { Budget } from "../limits.ts";
import { qualified } from "./descriptors.ts";
import type { ProtoSymbols } from "./symbols.ts";
import type { PendingOption } from "./syntax/option_parser.ts";

export interface OptionEnvironment {
  readonly symbols: ProtoSymbols;
  /** Has the extensions that define custom options. */
  readonly registry: Registry;
  readonly budget: Budget;
  /** Options that could not be applied, as `name = value`, by the options of their element. */
  readonly unresolvedOptions?: ReadonlyMap<Message, readonly string[]>;
}

/** The library takes this many steps' time to read or write even a small option. */
const STEPS_PER_OPTION = 20;

/** Whether an option may need an extension, and so can only be applied with a registry. */
export function isCustom({ path, value }: PendingOption): boolean {
  return path.some((part) => part.startsWith("(")) || (value[0] === "{" && value.includes("["));
}

/** Sets the option on its element. Returns false if it is unknown; throws if it is invalid. */
export function applyOption(
  { element, schema, scope, path, value }: PendingOption,
  packageName: string,
  { symbols, registry, budget }: OptionEnvironment,
): boolean {
  const fullScope = scope === "" ? packageName : qualified(packageName, scope);
  const names = path.map((part) => {
    if (!part.startsWith("(")) return part;
    const symbol = symbols.resolve(part.slice(1, -1), fullScope, (one) => one.kind === "extension");
    return symbol && `[${symbol.fullName}]`;
  });
  const isKnown = path[0]?.startsWith("(") || schema.fields.some(({ name }) => name === path[0]);
  if (!isKnown || names.includes(undefined)) return false;
  element.options ??= create(schema);
  // Each merge decodes and encodes the extension's earlier values again.
  const earlierBytes = element.options.$unknown?.reduce((sum, { data }) => sum + data.length, 0);
  budget.spend(STEPS_PER_OPTION + (earlierBytes ?? 0));
  const text = budget.spendOn(`${names.join(" { ")}: ${value}${" }".repeat(names.length - 1)}`);
  mergeFromText(schema, element.options, text, { registry });
  return true;
}

/** A field in the text format. */
interface Entry {
  readonly name: string;
  readonly field: DescField | DescExtension | undefined;
  readonly value: string | readonly Entry[];
}

/** Prints each option as `name = value`, in a fixed order. */
export function printOptions(
  schema: DescMessage,
  options: Message | undefined,
  { symbols, registry, budget, unresolvedOptions }: OptionEnvironment,
): string[] {
  if (options === undefined) return [];
  budget.spend(STEPS_PER_OPTION);
  const lines = budget.spendOn(toText(schema, options, { registry })).split("\n");
  const known = readEntries(lines.values(), schema, registry).flatMap(({ name, value }) => {
    if (name === "uninterpreted_option") return [];
    if (name === "features" && typeof value !== "string" && value.every(isScalar)) {
      return value.map((feature) => `features.${feature.name} = ${printValue(feature.value)}`);
    }
    const option = name.startsWith("[") ? `(${symbols.unambiguous(name.slice(1, -1))})` : name;
    return [`${option} = ${printValue(value)}`];
  });
  return [...known, ...(unresolvedOptions?.get(options) ?? [])];
}

/**
 * Reads the library's output, which has one field on each line. Compilers drop options of source
 * retention and may reorder maps, so neither may affect a schema's identity.
 */
function readEntries(
  lines: Iterator<string, undefined>,
  message: DescMessage | undefined,
  registry: Registry,
): Entry[] {
  const entries: Entry[] = [];
  for (;;) {
    const [, name, text] = /^ *(\S+): (.*)$/s.exec(lines.next().value ?? "") ?? [];
    if (name === undefined || text === undefined) return withSortedMaps(entries);
    const field = name.startsWith("[")
      ? registry.getExtension(name.slice(1, -1))
      : message?.fields.find((one) => one.name === name);
    const inner = field?.fieldKind === "map" ? undefined : field?.message;
    const value = text === "{" ? readEntries(lines, inner, registry) : text === "{}" ? [] : text;
    const isRetained = field?.proto.options?.retention !== Retention.RETENTION_SOURCE;
    if (isRetained && (name !== "features" || value.length > 0))
      entries.push({ name, field, value });
  }
}

function withSortedMaps(entries: readonly Entry[]): Entry[] {
  const key = ({ value }: Entry): string => printValue((value[0] as Entry).value);
  return [...Map.groupBy(entries, ({ name }) => name).values()].flatMap((group) =>
    group[0]?.field?.fieldKind === "map"
      ? group.sort((a, b) => compareStrings(key(a), key(b)))
      : group,
  );
}

function isScalar({ value }: Entry): boolean {
  return typeof value === "string";
}

function printValue(value: Entry["value"]): string {
  if (typeof value === "string") return value;
  const fields = value.map((entry) => `${entry.name}: ${printValue(entry.value)}`);
  return fields.length === 0 ? "{}" : `{ ${fields.join(", ")} }`;
}
